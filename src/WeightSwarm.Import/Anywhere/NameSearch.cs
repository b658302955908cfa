using System.Collections.Concurrent;
using Grpc.Net.Client;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere;

/// <summary>
/// Finds a model on the nodes of any network, and reads its metadata from them. No node is trusted: a bad answer is
/// dropped, and the search goes on.
/// </summary>
public sealed class NameSearch(
    NameQuery query, DaemonOptions network, TimeProvider time, Func<int, CancellationToken, Task>? onReceived = null)
    : IDisposable
{
    // For the file lists and proofs of one node, since 32 nodes are read at once.
    private const int MaxCheckedBytes = 2 << 20;

    private static readonly TimeSpan _holderTimeout = TimeSpan.FromSeconds(15);

    private readonly FinderClient _client = new(network, time) { OnReceived = onReceived };
    private readonly Lock _checking = new();

    // A node limits new connections, and a commit may have a thousand small files.
    private (IPEndPoint Address, GrpcChannel Channel)? _files;

    /// <summary>The search query.</summary>
    public NameQuery Query => query;

    /// <summary>Lists the commits that nodes claim to have; never none.</summary>
    /// <exception cref="CommandException">Nothing was found, or the DHT cannot be used.</exception>
    public Task<List<CommitClaim>> ListClaimsAsync(CancellationToken cancellation) =>
        SearchAsync<CommitClaim>(AskForClaimsAsync, cancellation);

    /// <summary>Lists the proved copies of the commit, the most promising first; never none.</summary>
    /// <exception cref="CommandException">Nothing was found, or the DHT cannot be used.</exception>
    public async Task<List<FoundCopy>> ListCopiesAsync(CancellationToken cancellation) =>
        FoundCopy.Rank(await SearchAsync<FoundCopy>(AskForCopiesAsync, cancellation));

    /// <summary>Lists the copies that have every wanted file, the most promising first; never none.</summary>
    /// <exception cref="CommandException">There is none, or the DHT cannot be used.</exception>
    public async Task<List<FoundCopy>> ListUsableAsync(CancellationToken cancellation)
    {
        var copies = await ListCopiesAsync(cancellation);
        if (copies.FindAll(copy => copy.Coverage.HasWanted) is { Count: > 0 } usable) return usable;
        var fullest = copies[0].Coverage;
        if (fullest.Missing.IsEmpty)
            throw new CommandException(
                CommandExitCode.NotFound, ErrorCode.NoSuchFile,
                $"no file of {query} matches {string.Join(" or ", query.Globs.Select(glob => $"'{glob.Pattern}'"))}; " +
                "correct the pattern, or leave out --files");
        throw new CommandException(
            CommandExitCode.Incomplete, ErrorCode.Incomplete,
            $"only part of {query} was found: the fullest copy lacks {SentenceFormatter.JoinFirst(fullest.Missing)}. " +
            $"Try again later, or take what it has with `{NameQuery.FormatFiles(fullest.Patterns)}`");
    }

    /// <summary>Reads a copy's torrent, file lists and proof.</summary>
    /// <exception cref="CommandException">The holder does not send them, or they contradict each other.</exception>
    public async Task<(ModelContent Content, byte[] Proof)> ReadMetadataAsync(
        FoundCopy copy, CancellationToken cancellation)
    {
        using var holder = _client.Open(copy.Holder);
        var entry = copy.Commit.Entry;
        var (content, problem) = ModelContentProvider.Check(
            entry, await RequireAsync(entry.ManifestHash), await RequireAsync(entry.MetainfoHash, entry.MetainfoBytes));
        if (content is null) throw Fail($"sent false metadata: {problem}");
        if (copy.Commit.IsAttached)
            content = content.ForCommit(copy.Commit, await RequireAsync(copy.Commit.ManifestHash))
                ?? throw Fail("sent a file list that does not belong to its torrent");
        return (content, await RequireAsync(copy.Commit.ProofHash!.Value));

        async Task<byte[]> RequireAsync(Hash256 hash, long maxBytes = MaxCheckedBytes) =>
            await ReadAsync(holder, new(hash, maxBytes), cancellation) ?? throw Fail("did not send the metadata");

        CommandException Fail(string what) => new(
            CommandExitCode.Incomplete, ErrorCode.NoMetainfo, $"{query}: {copy.Holder} {what}; try again later");
    }

    /// <summary>Reads a file that is not in a copy's torrent.</summary>
    /// <exception cref="CommandException">The holder does not send it.</exception>
    public async Task<byte[]> ReadFileAsync(IPEndPoint address, AttachedContent file, CancellationToken cancellation)
    {
        if (!address.Equals(_files?.Address))
        {
            _files?.Channel.Dispose();
            _files = (address, _client.Open(address));
        }
        return await ReadAsync(_files!.Value.Channel, file, cancellation) ?? throw new CommandException(
            CommandExitCode.Incomplete, ErrorCode.NoMetainfo,
            $"{query}: {address} did not send a small file of this commit; try again later");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _files?.Channel.Dispose();
        _client.Dispose();
    }

    private Task<byte[]?> ReadAsync(GrpcChannel holder, AttachedContent content, CancellationToken cancellation) =>
        _client.ReadAsync(holder, query.Repository, query.Commit, content, cancellation);

    private async Task<List<T>> SearchAsync<T>(
        Func<IPEndPoint, Action<T>, CancellationToken, Task> ask, CancellationToken cancellation)
    {
        if (network.IsLoopbackOnly)
            throw new CommandException(
                CommandExitCode.Refused, ErrorCode.AddressRefused,
                $"--anywhere needs the internet, but {SettingTable.Listen.Name} confines this machine to " +
                $"{network.Listen}; set it to ::");
        var found = new ConcurrentQueue<T>();
        var engine = TorrentEngineHost.CreateTemporaryOptions(network) with
        {
            Blocked = TorrentEngineHost.ListBlocked(network, []),
            Settings = ["enable_upnp=0", "enable_natpmp=0", "enable_lsd=0"],
        };
        var asked = await HolderSearch.RunAsync(engine, query.Repository, AskInTimeAsync, time, cancellation);
        return found.IsEmpty ? throw CreateNotFoundError(asked) : [.. found];

        async Task AskInTimeAsync(IPEndPoint address)
        {
            using var timeout = new CancellationTokenSource(_holderTimeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
            try
            {
                await ask(address, found.Enqueue, either.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // What it has sent so far still counts.
            }
        }
    }

    private async Task AskForClaimsAsync(IPEndPoint address, Action<CommitClaim> add, CancellationToken cancellation)
    {
        using var holder = _client.Open(address);
        var answer = await _client.ListAsync(holder, query.Repository, commit: "", cancellation);
        foreach (var commit in answer?.Entries.ListCommits() ?? [])
            if (commit.ProofHash is not null && CommitClaim.From(address, commit) is { Commit.Length: > 0 } claim)
                add(claim);
    }

    private async Task AskForCopiesAsync(IPEndPoint address, Action<FoundCopy> add, CancellationToken cancellation)
    {
        using var holder = _client.Open(address);
        var answer = await _client.ListAsync(holder, query.Repository, query.Commit, cancellation);
        if (answer is not var (entries, seeder)) return;
        var bytesLeft = MaxCheckedBytes;
        foreach (var commit in entries.Select(Rename).ListCommits().Where(IsWanted).Take(FinderProtocol.MaxEntries))
        {
            if (await ReadWithinLimitAsync(commit.ManifestHash) is not { } listed
                || await ReadWithinLimitAsync(commit.ProofHash!.Value) is not { } proof) continue;
            // Parsed metadata is several times as large.
            lock (_checking)
                if (Manifest.Parse(listed).Manifest is { } manifest
                    && (manifest.Files.Length, manifest.Bytes) == (commit.Files, commit.Bytes)
                    && CommitCoverage.Compute(query, manifest, proof) is { } coverage)
                    add(new FoundCopy(address, seeder, commit, coverage));
        }

        async Task<byte[]?> ReadWithinLimitAsync(Hash256 hash)
        {
            var bytes = await ReadAsync(holder, new(hash, bytesLeft), cancellation);
            // A failed read may have used all of the limit. Halving it bounds the total, and still tries the others.
            bytesLeft -= bytes?.Length ?? bytesLeft / 2;
            return bytes;
        }
    }

    private bool IsWanted(ModelCommit commit) =>
        commit.ProofHash is not null && GitCommitProofVerifier.GetCommitId(commit.Revision) == query.Commit;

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

    private CommandException CreateNotFoundError(int asked)
    {
        var reason = asked == 0 ? "no public address is announced under that name"
            : $"none of the {Plural.Format(asked, "address", "addresses")} under that name answered with a proved copy";
        var others = asked > 0 && query.Commit.Length > 0
            ? $"; `{(query with { Commit = "" }).FindCommand}` lists other commits" : "";
        return new CommandException(
            CommandExitCode.NotFound, ErrorCode.NotFound,
            $"{query} was not found anywhere: {reason}. A holder must be online with open ports, so check the name " +
            $"and try again later{others}");
    }
}
