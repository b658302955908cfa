using System.Net;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Client;
using WeightSwarm.Export.Offline;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using RestoreProgress = WeightSwarm.Export.Restore.RestoreProgress;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// The sources, progress, warnings and errors of a command that does its work in this process, because it has
/// <c>--from</c>, <c>--anywhere</c>, <c>--archive</c> or a magnet link.
/// </summary>
internal sealed class StandaloneSession(CliSession session, string[] sources) : IDisposable
{
    private const string Waiting = "no seeder is sending data; still looking";

    private PublishedSitesHandler? _sites;
    private RestoreFromDisksHandler? _disks;
    private string? _listen;
    private bool _isNodeOnLoopback;
    private int _printedWarnings;

    public List<string> Warnings { get; } = [];

    /// <summary>The sites that have been read; none for other sources.</summary>
    public IEnumerable<CatalogueSite> Sites => _sites?.Sites ?? [];

    public bool HasSites => sources.Any(PublishedSitesHandler.IsUrl);

    public static Option<string[]> CreateOption()
    {
        var option = new Option<string[]>("--from")
        {
            Description = "Read these donated disks, shelf copies or published sites, without a daemon or invite",
            HelpName = "DISK|URL",
            Arity = ArgumentArity.OneOrMore,
            AllowMultipleArgumentsPerToken = true,
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens.DistinctBy(token => PublishedSitesHandler.IsUrl(token.Value)).Count() > 1)
                result.AddError("--from takes either disks or URLs, and comes last; a restore can resume from either");
        });
        return option;
    }

    public static Option<bool> CreateAnywhereOption(string description) => Syntax.BareFlag("--anywhere", description);

    /// <summary>Reads the address to use and the DHT bootstrap nodes from the daemon's variables.</summary>
    public static StandaloneOptions ReadOptions(Terminal terminal)
    {
        var nodes = terminal.Environment(SettingTable.DhtNodes.Variable) ?? "";
        return new([], nodes.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries), null, terminal.Clock)
        {
            Listen = ReadListenVariable(terminal) ?? ListenSettingReader.All,
        };
    }

    /// <summary>Uses the address of this machine's node, if there is one, since it may be that of a VPN.</summary>
    public async Task<StandaloneOptions> ConfineAsync(StandaloneOptions options) =>
        options with { Listen = _listen ??= ReadListenVariable(session.Terminal) ?? await ReadNodeListenAsync() };

    public async Task<PublishedSitesHandler> OpenSitesAsync()
    {
        var options = await ConfineAsync(new StandaloneOptions([], [], null, session.Terminal.Clock));
        _sites ??= await RunAsync(_ => PublishedSitesHandler.OpenAsync(
            sources, ProxyEnvironmentVariables.FromEnvironment(session.Terminal.Environment), options.ToNetwork(),
            session.Terminal.Clock, Warnings.Add, session.Cancellation));
        _sites.CanSearch = await CanSearchAsync();
        return _sites;
    }

    /// <summary>Whether <c>--anywhere</c> can work. It cannot on a machine that is confined to loopback.</summary>
    public async Task<bool> CanSearchAsync()
    {
        var options = await ConfineAsync(new StandaloneOptions([], [], null, session.Terminal.Clock));
        return !_isNodeOnLoopback && !options.ToNetwork().IsLoopbackOnly;
    }

    public async Task<RestoreFromDisksHandler> OpenDisksAsync() => _disks ??=
        await RunAsync(_ => Task.FromResult(new RestoreFromDisksHandler(sources, Warnings.Add, session.Cancellation)));

    /// <summary>Restores a model into a folder, or verifies that folder, with the permissions of its user.</summary>
    /// <exception cref="CommandException">The operation failed.</exception>
    public async Task<RestoreResult> RestoreAsync(RestoreRequest request, Func<ClientRestore, Task<RestoreResult>> run)
    {
        if (request.Folder.Length == 0)
            throw new CommandException(ErrorCode.BadPath, "DIR must not be empty");
        if (!request.Verify) session.AfterInterrupt = "run the same command to resume";
        var started = session.Terminal.Clock.GetTimestamp();
        var writer = CliSession.IsRoot && !request.Verify
            ? RestoreTargetPermissions.Choose(request.Folder, false, session) : null;
        if (writer is { IsDenied: true, IsRootOnly: false }) throw writer.CreateDeniedError();
        // Recovery must also work onto a new disk, which only root can write to.
        var (user, restored) = writer is { IsDenied: true }
            ? (null, new RestoredFileOwnerChanger(request.Folder)) : (writer?.User, (RestoredFileOwnerChanger?)null);
        var result = await RunAsync(async report =>
        {
            try
            {
                return await run(new ClientRestore(request, user, report, session.Cancellation));
            }
            catch (MissingRangesException e)
            {
                throw OfflineDiskReport.ExplainMissing(
                    e.Message, request.Folder, e.Ranges, session.Json ? Warnings : []);
            }
        });
        // A shelf copy on root's disk stays root's, so that the next run may write to it in the same way.
        if (result.Folder == request.Folder)
            restored?.TransferOwnership(result.Made, FileOwner.CurrentUserId, session.SudoUser?.Id ?? 0);
        result.Milliseconds = (ulong)session.Terminal.Clock.GetElapsedTime(started).TotalMilliseconds;
        return result;
    }

    /// <summary>Runs work with a progress bar, and then prints the warnings that it added.</summary>
    /// <exception cref="CommandException">The work failed.</exception>
    public async Task<T> RunAsync<T>(Func<Action<RestoreProgress>, Task<T>> work)
    {
        var isWaitShown = session.Terminal.ErrorIsTerminal;
        try
        {
            return await ProgressDisplay.ShowAsync(session.Terminal, report => Task.Run(() => work(at =>
            {
                report(FormatPhase(at), (ulong)at.Bytes, (ulong)at.TotalBytes);
                if (at.Phase != RestorePhase.Waiting || isWaitShown) return;
                isWaitShown = true;
                session.PrintHint($"Warning: {DescribeWait(at)}");
            })));
        }
        catch (CommandException e) when (session.Json && e.Details.Count == 0)
        {
            throw new CommandException(e, e.Message) { Details = Warnings };
        }
        finally
        {
            while (_printedWarnings < Warnings.Count) session.PrintHint($"Warning: {Warnings[_printedWarnings++]}");
        }
    }

    public void Dispose() => _sites?.Dispose();

    private static string? ReadListenVariable(Terminal terminal) =>
        terminal.Environment(SettingTable.Listen.Variable) is { Length: > 0 } listen ? listen : null;

    private async Task<string> ReadNodeListenAsync()
    {
        // A site needs no node, so neither a faulty one nor a trial on loopback may stand in its way.
        var listen = await ListenSettingReader.ReadAsync(session, ignoresFaultyDaemon: HasSites);
        _isNodeOnLoopback = IPAddress.TryParse(listen, out var address) && IPAddress.IsLoopback(address);
        return HasSites && _isNodeOnLoopback ? ListenSettingReader.All : listen;
    }

    private static string DescribeWait(RestoreProgress at) => at.File.Length == 0 ? Waiting
        : $"waiting for a holder of {at.File}; Ctrl-C keeps the files that have arrived";

    private static string FormatPhase(RestoreProgress at) => at.Phase switch
    {
        RestorePhase.Waiting => DescribeWait(at),
        RestorePhase.Fetching => $"fetching from {Plural.Format(at.Sources, "seeder")}",
        _ => $"{at.Phase.ToName()} {Path.GetFileName(at.File)}",
    };
}
