using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>A proof that was followed from its commit to every file.</summary>
/// <param name="Proof">Its objects.</param>
/// <param name="Chain">What they say.</param>
internal sealed record CheckedProof(CommitProof Proof, CommitChain Chain);

/// <summary>What became of checking a model's proof, and its files against it.</summary>
/// <param name="Proof">Null: there is none that holds.</param>
/// <param name="Compared">The files that were read for it.</param>
/// <param name="Problem">Why there is none, in words; empty where there is one, and where nobody kept one.</param>
internal sealed record ProofFinding(CheckedProof? Proof, BytesCompared Compared, string Problem)
{
    /// <summary>There is one, and it is wrong.</summary>
    public bool IsRefused { get; init; }
}

/// <summary>
/// The proofs that bind models to commits: gets them from this node or its peers, and follows each before anything is
/// said of it. A wrong one is neither kept nor passed on, and the model is as it would be without one.
/// </summary>
internal sealed partial class CommitProofs(ContentFetcher fetcher, ILogger<CommitProofs> log)
{
    // By proof and entry: what is wrong for one model may be right for another.
    private readonly ConcurrentDictionary<(Hash256 Proof, Hash256 Model, string Revision), string> _refused = new();

    /// <summary>Gets the proof, follows it, and compares files on this disk with it.</summary>
    /// <param name="content">The model.</param>
    /// <param name="holders">Nodes that ought to have the proof.</param>
    /// <param name="pathOf">Where a file of the model lies whole; null: not here.</param>
    /// <param name="isHashed">The bytes there have just been found to have the manifest's SHA-256.</param>
    /// <param name="cancellation">Ends the call.</param>
    public async Task<ProofFinding> LookAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, Func<ManifestFile, string?> pathOf, bool isHashed,
        CancellationToken cancellation)
    {
        var nothing = new BytesCompared(0, 0, "");
        if (content.Entry.ProofHash is null) return new ProofFinding(null, nothing, "");
        var proof = await GetAsync(content, holders, cancellation);
        if (proof is not null)
        {
            var compared = await Task.Run(
                () => BytesCheck.Run(proof.Chain, pathOf, isHashed, cancellation), cancellation);
            if (compared.Fault.Length == 0) return new ProofFinding(proof, compared, "");
            Refuse(content.Entry, compared.Fault);
        }
        return RefusalOf(content.Entry) is { } refusal
            ? new ProofFinding(null, nothing, $"its proof is refused: {refusal}") { IsRefused = true }
            : new ProofFinding(null, nothing, "no node that can be reached has its proof now");
    }

    /// <summary>The proof from this node or a peer, followed to each file; null where none that holds can be
    /// had.</summary>
    public async Task<CheckedProof?> GetAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        var entry = content.Entry;
        if (entry.ProofHash is not { } hash || RefusalOf(entry) is not null) return null;
        CheckedProof? found = null;
        await fetcher.GetAsync(hash, CommitProof.MaxBytes, holders, cancellation, bytes =>
        {
            (found, var problem) = Check(bytes, entry.Revision, content.Manifest);
            if (found is null) Refuse(entry, problem);
            return found is not null;
        });
        return found;
    }

    /// <summary>What is wrong with an entry's proof; null where nothing is known to be.</summary>
    public string? RefusalOf(Entry entry) =>
        entry.ProofHash is { } hash ? _refused.GetValueOrDefault((hash, entry.ModelId, entry.Revision)) : null;

    /// <summary>Follows a proof; null, and what is wrong with it.</summary>
    public static (CheckedProof? Proof, string Problem) Check(byte[] bytes, string revision, Manifest manifest)
    {
        if (CommitProof.Parse(bytes) is not { } proof) return (null, "its bytes are no proof");
        var (chain, problem) = CommitCheck.Run(proof, revision, manifest);
        return chain is null ? (null, problem) : (new CheckedProof(proof, chain), "");
    }

    private void Refuse(Entry entry, string problem)
    {
        if (_refused.TryAdd((entry.ProofHash!.Value, entry.ModelId, entry.Revision), problem))
            LogRefused(entry.Model, problem);
    }

    [LoggerMessage(2501, LogLevel.Warning, "the proof of {Model} is refused: {Problem}")]
    private partial void LogRefused(string model, string problem);
}
