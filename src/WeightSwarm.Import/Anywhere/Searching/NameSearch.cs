using System.Collections.Concurrent;
using Grpc.Net.Client;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>
/// Finds a model on the nodes of any network, and reads its metadata from them. No node is trusted: a bad answer is
/// dropped, and the search goes on.
/// </summary>
public sealed class NameSearch(
    NameQuery query, TemporaryEngineFactory engines, TimeProvider time,
    Func<int, CancellationToken, Task>? onReceived = null) : ICopySearch, IDisposable
{
    // Addresses from earlier searches leave most turns to those from the DHT.
    private const int MaxAskedAgain = 32;

    private readonly FinderClient _client = new(engines.Network, time) { OnReceived = onReceived };
    private readonly HolderTimeLimits _limits = new();

    // A node limits new connections, and a commit may have a thousand small files.
    private (IPEndPoint Address, GrpcChannel Channel)? _files;

    /// <summary>The search query.</summary>
    public NameQuery Query => query;

    private HolderReader Reader => field ??= new(query, _client, engines.Network, time);

    /// <summary>Lists the commits that nodes claim to have, never none, and the proved copies of the newest.</summary>
    /// <exception cref="CommandException">Nothing was found, or the DHT cannot be used.</exception>
    public async Task<(List<CommitClaim> Claims, List<FoundCopy> Copies)> SurveyAsync(CancellationToken cancellation)
    {
        var answers = new ConcurrentQueue<HolderAnswer>();
        var asked = await AskAllAsync([], answers.Enqueue, cancellation);
        var claims = answers.SelectMany(answer => answer.Claims).ToList();
        if (claims.Count == 0) throw CreateNotFoundError(asked);
        return (claims, RankCopies(answers));
    }

    /// <summary>Lists the proved copies of the commit, the most promising first; never none.</summary>
    /// <exception cref="CommandException">Nothing was found, or the DHT cannot be used.</exception>
    public async Task<List<FoundCopy>> ListCopiesAsync(CancellationToken cancellation)
    {
        var answers = new ConcurrentQueue<HolderAnswer>();
        var asked = await AskAllAsync([], answers.Enqueue, cancellation);
        if (!RankCopies(answers).Exists(IsUsable))
            await Task.WhenAll(ListSlow().Select(address => AskAsync(address, answers.Enqueue, cancellation)));
        return RankCopies(answers) is { Count: > 0 } copies ? copies : throw CreateNotFoundError(asked);
    }

    /// <summary>Lists the copies that have a wanted file, the most promising first; never none.</summary>
    /// <exception cref="CommandException">There is none, or the DHT cannot be used.</exception>
    public async Task<List<FoundCopy>> ListUsableAsync(CancellationToken cancellation)
    {
        var copies = await ListCopiesAsync(cancellation);
        return copies.FindAll(IsUsable) is { Count: > 0 } usable ? usable
            : throw MissingFiles.ExplainNoMatch(query, CommitCoverage.Combine(query, copies));
    }

    async Task ICopySearch.SearchAsync(
        IReadOnlyList<IPEndPoint> known, Action<HolderAnswer> report, CancellationToken cancellation)
    {
        var isFound = false;
        var asked = await AskAllAsync([.. known.Distinct().Take(MaxAskedAgain), .. ListSlow()], Report, cancellation);
        if (!isFound) throw CreateNotFoundError(asked);

        void Report(HolderAnswer answer)
        {
            if (answer.Copies.Count > 0) isFound = true;
            report(answer);
        }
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

        async Task<byte[]> RequireAsync(Hash256 hash, long maxBytes = HolderReader.MaxCheckedBytes) =>
            await Reader.ReadAsync(holder, query.Commit, hash, maxBytes, cancellation)
                ?? throw Fail("did not send the metadata");

        CommandException Fail(string what) => new(
            ErrorCode.NoMetainfo, $"{query}: {copy.Holder} {what}; try again later");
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
        var bytes = await _client.ReadAsync(_files!.Value.Channel, query.Repository, query.Commit, file, cancellation);
        return bytes ?? throw new CommandException(
            ErrorCode.NoMetainfo, $"{query}: {address} did not send a small file of this commit; try again later");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _files?.Channel.Dispose();
        _client.Dispose();
    }

    private static bool IsUsable(FoundCopy copy) => !copy.Coverage.Files.IsEmpty;

    private static List<FoundCopy> RankCopies(ConcurrentQueue<HolderAnswer> answers) =>
        FoundCopy.Rank([.. answers.SelectMany(answer => answer.Copies)]);

    private IEnumerable<IPEndPoint> ListSlow() => _limits.ListSlow().Shuffle().Take(MaxAskedAgain);

    private async Task<int> AskAllAsync(
        List<IPEndPoint> known, Action<HolderAnswer> report, CancellationToken cancellation)
    {
        var network = engines.Network;
        if (network.IsLoopbackOnly)
            throw new CommandException(
                ErrorCode.AddressRefused,
                $"--anywhere needs the internet, but {SettingTable.Listen.Name} confines this machine to " +
                $"{network.Listen}; set it to ::");
        return await HolderSearch.RunAsync(
            engines, query.Repository, known, address => AskAsync(address, report, cancellation), time, cancellation);
    }

    private async Task AskAsync(IPEndPoint address, Action<HolderAnswer> report, CancellationToken cancellation)
    {
        if (_limits.TryBegin(address) is not { } limit) return;
        using var timeout = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var (claims, copies, status) = (new List<CommitClaim>(), new List<FoundCopy>(), HolderStatus.Silent);
        try
        {
            status = await Reader.AskAsync(address, claims.Add, copies.Add, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // What it has sent so far still counts.
            status = HolderStatus.Slow;
        }
        finally
        {
            status = _limits.End(address, status);
        }
        report(new HolderAnswer(address, status, copies) { Claims = claims });
    }

    private CommandException CreateNotFoundError(int asked)
    {
        var reason = asked == 0 ? "no public address is announced under that name"
            : $"none of the {Plural.Format(asked, "address", "addresses")} under that name answered with a proved copy";
        var others = asked > 0 && query.Commit.Length > 0
            ? $"; `{(query with { Commit = "" }).FindCommand}` lists other commits" : "";
        return new CommandException(
            ErrorCode.NotFound,
            $"{query} was not found anywhere: {reason}. A holder must be online with open ports or a gateway, so " +
            $"check the name and try again later{others}");
    }
}
