using System.Text;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Idle;

/// <summary>The models that every node stores. Each has earlier commits that differ in their model card.</summary>
internal sealed record IdleCatalogue(int Models, int Files, int Commits)
{
    private const long FileBytes = 64 << 10;

    /// <summary>How long ago the models were catalogued.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>Writes each model's files into a subfolder.</summary>
    public void WriteFiles(string parent)
    {
        foreach (var model in CreateModels()) model.WriteFiles(parent);
    }

    /// <summary>Gives stopped daemons the models, with their records. The founder's state folder is first.</summary>
    public void Plant(IReadOnlyList<string> states)
    {
        using var founder = NodeKey.Load(Directory.GetFiles(states[0], "founder-*.key").Single());
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var addedMs = nowMs - (long)Age.TotalMilliseconds;
        var models = CreateModels();
        IReadOnlyList<Record>? records = null;
        foreach (var state in states)
        {
            ModelPlanter.Plant(state, founderState: null, models, getOrigin: null);
            using var store = NodeStore.Open(state, TimeProvider.System);
            var network = store.Membership.Get()!.Network;
            var unsigned = models.SelectMany(model => Describe(model, store.Content, addedMs)).ToList();
            records ??= UnsignedRecord.SignAll(unsigned, founder, network, (ulong)addedMs, addedMs);
            store.Records.Upsert(records.Select(StoredRecord.FromRecord));
            // A new node would spend its first hour auditing every copy.
            var passed = new ReplicaAuditHistory { PassedMs = nowMs, RestartMs = nowMs, Passes = 1 };
            store.Audits.Save(states.Where(other => other != state).Select(ReadNodeId).SelectMany(
                _ => models,
                (holder, model) => new CoreOutput.SaveAuditHistoryRequest(
                    new ReplicaKey(holder, model.Entry.ModelId, Slice: 0), passed)));
        }
    }

    private static NodeId ReadNodeId(string state)
    {
        using var key = NodeKey.Load(Path.Combine(state, "node.key"));
        return key.Id;
    }

    private List<SparseModel> CreateModels() =>
    [
        .. Enumerable.Range(0, Files).CountBy(file => file % Models).Select(model => new SparseModel(
            $"m{model.Key}", [.. Enumerable.Repeat(FileBytes, model.Value)], ReplicationPolicy.Default.SliceBytes)),
    ];

    /// <summary>Stores the files of a model's commits, and returns the records of the model and of those.</summary>
    private IEnumerable<UnsignedRecord> Describe(SparseModel model, ContentAddressedStore content, long nowMs)
    {
        var entry = model.Entry;
        yield return new(
            RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry), GossipRecordSet.CatalogueTtlMs);
        for (var number = 0; number < Commits; number++)
        {
            var card = Encoding.ASCII.GetBytes($"# {entry.Model}, edit {number}\n");
            var hash = Put(content, card);
            var manifest = Manifest.FromFiles([new("README.md", card.Length, hash, hash), .. model.Manifest.Files]);
            var commit = new CommitAttachment(
                entry.Model, $"{hash}"[..40], Put(content, manifest.ToBytes().ToArray()), manifest.Bytes,
                manifest.Files.Length, nowMs - Commits + number)
            {
                IsHistory = true,
            };
            yield return CommitCodec.Write(entry.ModelId, commit, nowMs);
        }
    }

    // The store's own method syncs each file, and there are tens of thousands.
    private static Hash256 Put(ContentAddressedStore content, byte[] bytes)
    {
        var hash = Hash256.Compute(bytes);
        var path = content.GetPath(hash);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, bytes);
        return hash;
    }
}
