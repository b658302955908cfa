using Grpc.Net.Client;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>Reads the claims, copies and metadata at an address, and drops what is false. Thread-safe.</summary>
internal sealed class HolderReader(NameQuery query, FinderClient client, DaemonOptions network, TimeProvider time)
{
    /// <summary>The limit on the file lists and proofs of one node, since 32 nodes are read at once.</summary>
    public const int MaxCheckedBytes = 2 << 20;

    private const int MaxCachedBytes = 32 << 20, MaxCachedContents = 4096;
    private static readonly TimeSpan _promptReply = TimeSpan.FromSeconds(3);

    private readonly Lock _checking = new(), _caching = new();

    // A holder is asked again by each search and each transfer, and should send its metadata only once.
    private readonly Dictionary<(string Holder, Hash256 Hash), byte[]> _cache = [];
    private readonly Dictionary<IPEndPoint, IReadOnlyList<GatewayUrl>> _gateways = [];
    private long _cachedBytes;

    /// <summary>Adds the copies of the query's commit. Without one, adds the claims and the newest copies.</summary>
    public async Task<HolderStatus> AskAsync(
        IPEndPoint address, Action<CommitClaim> addClaim, Action<FoundCopy> addCopy, CancellationToken cancellation)
    {
        using var holder = client.Open(address);
        var (started, bytesLeft, isUnfinished) = (time.GetTimestamp(), MaxCheckedBytes, false);
        if (query.Commit.Length > 0)
        {
            if (await TryAddCopiesAsync(query)) return isUnfinished ? HolderStatus.Slow : HolderStatus.Answered;
            // A holder of other commits is not worth waiting for, but its empty list is reported like silence.
            var hasOthers = time.GetElapsedTime(started) < _promptReply && (await ListClaimsAsync()).Count > 0;
            return hasOthers ? HolderStatus.Answered : HolderStatus.Silent;
        }
        var claims = await ListClaimsAsync();
        claims.ForEach(addClaim);
        var newest = claims.OrderByDescending(claim => claim.MainMs).Select(claim => claim.Commit).Distinct();
        foreach (var id in newest.Take(FinderProtocol.MaxEntries)) await TryAddCopiesAsync(query with { Commit = id });
        return claims.Count > 0 ? HolderStatus.Answered : HolderStatus.Silent;

        async Task<List<CommitClaim>> ListClaimsAsync()
        {
            var answer = await client.ListAsync(holder, query.Repository, commit: "", cancellation);
            if (answer is not var (entries, _)) return [];
            return [.. entries.ListCommits().Where(commit => commit.ProofHash is not null)
                .Select(commit => CommitClaim.From(address, commit)).Where(claim => claim.Commit.Length > 0)];
        }

        async Task<bool> TryAddCopiesAsync(NameQuery wanted)
        {
            var answer = await client.ListAsync(holder, wanted.Repository, wanted.Commit, cancellation);
            if (answer is not var (entries, seeder)) return false;
            var gateways = await SelectGatewaysAsync(address, answer, cancellation);
            var commits = entries.Select(Rename).ListCommits().Where(
                one => one.ProofHash is not null && GitCommitProofVerifier.GetCommitId(one.Revision) == wanted.Commit);
            foreach (var commit in commits.Take(FinderProtocol.MaxEntries))
            {
                if (await ReadWithinLimitAsync(wanted.Commit, commit.ManifestHash) is not { } listed
                    || await ReadWithinLimitAsync(wanted.Commit, commit.ProofHash!.Value) is not { } proof) continue;
                // Parsed metadata is several times as large.
                lock (_checking)
                    if (Manifest.Parse(listed).Manifest is { } manifest
                        && (manifest.Files.Length, manifest.Bytes) == (commit.Files, commit.Bytes)
                        && CommitCoverage.Compute(wanted, manifest, proof) is { } coverage)
                        addCopy(new FoundCopy(address, seeder, commit, coverage) { Gateways = gateways });
            }
            return true;
        }

        async Task<byte[]?> ReadWithinLimitAsync(string commit, Hash256 hash)
        {
            var bytes = await ReadAsync(holder, commit, hash, bytesLeft, cancellation);
            // A failed read may have used all of the limit. Halving it bounds the total, and still tries the others.
            bytesLeft -= bytes?.Length ?? bytesLeft / 2;
            isUnfinished |= bytes is null;
            return bytes;
        }
    }

    /// <summary>Reads a file list, proof or torrent; null if it is not sent, or is too large.</summary>
    public async Task<byte[]?> ReadAsync(
        GrpcChannel holder, string commit, Hash256 hash, long maxBytes, CancellationToken cancellation)
    {
        lock (_caching)
            if (_cache.TryGetValue((holder.Target, hash), out var known))
                return known.Length <= maxBytes ? known : null;
        var bytes = await client.ReadAsync(holder, query.Repository, commit, new(hash, maxBytes), cancellation);
        if (bytes is null || bytes.Length > MaxCachedBytes) return bytes;
        lock (_caching)
        {
            if (_cachedBytes + bytes.Length > MaxCachedBytes || _cache.Count == MaxCachedContents)
            {
                _cache.Clear();
                _cachedBytes = 0;
            }
            if (_cache.TryAdd((holder.Target, hash), bytes)) _cachedBytes += bytes.Length;
        }
        return bytes;
    }

    // The download itself can fill the line so that a probe times out, which must not remove its source.
    private async Task<IReadOnlyList<GatewayUrl>> SelectGatewaysAsync(
        IPEndPoint address, FinderListing listing, CancellationToken cancellation)
    {
        if (listing.GatewayPort == 0) return [];
        var selected = await FoundGateways.SelectAsync(listing, network, time, cancellation);
        lock (_caching)
        {
            if (selected.Count == 0) return _gateways.GetValueOrDefault(address, selected);
            if (_gateways.Count == HolderQueue.MaxAsked) _gateways.Clear();
            return _gateways[address] = selected;
        }
    }

    /// <summary>Gives an entry the name that the user typed. A holder may only correct its case.</summary>
    private CatalogueEntry Rename(CatalogueEntry entry)
    {
        var typed = DatasetName.ToCatalogueName(query.Repository);
        var name = typed.Equals(entry.Model, StringComparison.OrdinalIgnoreCase) ? entry.Model : typed;
        return entry with
        {
            Model = name,
            Source = DatasetName.ToSource(query.Repository) ?? "",
            Attachments = [.. entry.Attachments.Select(one => one with { Model = name })],
        };
    }
}
