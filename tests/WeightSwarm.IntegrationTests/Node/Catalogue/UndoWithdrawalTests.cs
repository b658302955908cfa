using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Node.Replication;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.IntegrationTests.Node.Catalogue;

/// <summary>Holders are told of a withdrawal, and only the founder undoes it.</summary>
public sealed class UndoWithdrawalTests
{
    private const string Model = "org/model", Problem = "models-withdrawn";

    [Fact]
    public async Task OnlyTheFounderUndoes_WithoutTheData_AndKeepsTheEntryAndAnUnshare()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var (founder, curator) = (swarm[0], swarm[1]);
        await founder.AskAsync("network", "curator", "add", curator.Id);
        await swarm.DonateAsync(1, "50MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 5000), Model);
        await swarm.WaitUntilHeldAsync(curator, Model);
        await curator.WaitUntilCuratorAsync();
        var added = await curator.ListAsync("added_at");

        await founder.AskAsync("withdraw", Model);
        var problem = await swarm.WaitForProblemAsync(curator, Problem, "attention");
        Assert.Null(await founder.FindProblemAsync(Problem));
        (await curator.RunAsync("network", "offer", Model)).Failed((int)ExitCode.Refused, "withdrawn");
        (await curator.RunAsync("network", "offer", "--withdrawn-since", "1d"))
            .Failed((int)ExitCode.Refused, "no-founder");
        await founder.AskAsync("network", "offer", "--all");
        Assert.Equal([$"{Model} withdrawn"], await founder.ListAsync("state"));

        await founder.AskAsync("unshare", Model);
        var declined = (await founder.AskAsync("declined")).GetProperty("rules").GetArrayLength();
        var undo = problem.GetProperty("remedy").GetString()!.Split('"')[1].Split(' ')[1..];
        await founder.AskAsync(undo);
        await founder.AskAsync(undo);
        await swarm.WaitForCopyCountAsync(founder, Model, 1);
        await swarm.UntilAsync(async () => await curator.ListAsync("state") is [$"{Model} active"], "the entry");
        Assert.Null(await curator.FindProblemAsync(Problem));
        Assert.Equal(added, await curator.ListAsync("added_at"));
        Assert.Equal((1, 1), (declined, (await founder.AskAsync("declined")).GetProperty("rules").GetArrayLength()));
    }

    [Fact]
    public async Task Successor_ListsWhatItInherits_UndoesIt_AndAdvisesInvitingTheHolders()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var (holder, heir) = (swarm[0], swarm[1]);
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 5000), Model);
        await swarm.WaitForCopyCountAsync(heir, Model, 1);
        await holder.AskAsync("withdraw", Model);
        await holder.AskAsync("network", "block", heir.Id);
        await swarm.WaitForProblemAsync(heir, "not-counted", "attention");
        await swarm.UntilAsync(async () => await heir.ListAsync("state") is [], "the withdrawal");

        var created = await heir.AskAsync("network", "create", "next", "--from-current", "--yes");
        Assert.Contains($"last 30 days: {Model}@", created.ToString(), StringComparison.Ordinal);
        Assert.Contains("inherits 1 block", created.ToString(), StringComparison.Ordinal);
        await heir.AskAsync("network", "offer", "--withdrawn-since", "30d");

        foreach (var command in new string[][] { ["doctor"], ["why", Model] })
        {
            var advice = "";
            await swarm.UntilAsync(async () =>
            {
                advice = (await CommandLineUnderTest.RunAsync(["--state", heir.State, .. command])).Output;
                return advice.Contains("previous network", StringComparison.Ordinal);
            }, $"advice from {command[0]}");
            Assert.DoesNotContain("withdraw", advice, StringComparison.Ordinal);
        }
        await holder.AskAsync("network", "join", await heir.GetInviteAsync(), "--yes");
        await swarm.WaitForCopyCountAsync(heir, Model, 1);
    }

    [Fact]
    public async Task WithdrawnSince_UndoesOnlyRecentWithdrawals_AndChangesNothingElseInAnEntry()
    {
        const int Count = 600;
        await using var swarm = new Swarm();
        await using var node = await InProcessDaemon.StartAsync(swarm.At("founder"));
        await node.AskAsync("network", "create", "x", "--pace", "drill");
        await SyntheticCatalogue.HoldModelsAsync(node, 0, Count);
        var inbox = await node.GetInboxAsync();
        var entries = (await inbox.ListEntriesAsync(CancellationToken.None))
            .Select(entry => entry with { ProofHash = entry.ModelId, Origin = "http://127.0.0.1:1/m/", Copies = 7 })
            .ToList();
        using var key = NodeKey.Load(Directory.EnumerateFiles(node.State, "founder-*.key").Single());
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        await Task.WhenAll(entries.Select((entry, index) => inbox.PublishAsync(
            RecordEnvelopeCodec.Write(
                key, new NetworkId(key.Id.Hash), RecordKind.Entry, entry.ModelId.ToArray(),
                RecordBodyCodec.MapEntry(entry with { Active = false }), 2, nowMs - (index == 0 ? 8 : 6) * 86_400_000L,
                GossipRecordSet.CatalogueTtlMs),
            CancellationToken.None)));

        var reply = await node.AskAsync("network", "offer", "--withdrawn-since", "7d");

        Assert.Equal(Count - 1, reply.GetProperty("models").GetArrayLength());
        Assert.Equal(
            entries.Skip(1).Select(entry => RecordBodyCodec.MapEntry(entry)),
            (await inbox.ListEntriesAsync(CancellationToken.None)).Select(entry => RecordBodyCodec.MapEntry(entry)));
    }
}
