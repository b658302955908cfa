using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Networks;

/// <summary>A site's link, and the name of the environment variable that supplies it.</summary>
public sealed record ConfiguredLink(string Variable, string Url);

/// <summary>
/// At startup, joins the network whose invite is set in an environment variable. Never leaves a network, and does not
/// rejoin one that the user has left. No member needs to be online, because the node keeps trying to connect.
/// </summary>
public sealed partial class StartupNetworkJoiner(
    NodeSettings settings, NetworkMembershipManager membership, NodeStore store, SwarmHandle swarm,
    ILogger<StartupNetworkJoiner> log)
    : IHostedService, IDiagnosticSource
{
    private readonly InviteEnvironmentVariables _variables = new(settings.Input.Environment);
    private volatile UnusedInvite? _unused;

    /// <summary>
    /// An invite that was configured but not used: the reason, and the invite's network if it could be parsed.
    /// </summary>
    private sealed record UnusedInvite(Diagnostic Problem, NetworkId? Network);

    /// <summary>The link that is set instead of an invite; usually null. Valid once this service has started.</summary>
    public ConfiguredLink? Link { get; private set; }

    private NetworkId? Current => store.Membership.Get()?.Network;

    /// <summary>Uses the configured invite, or sets <see cref="Link"/>.</summary>
    /// <exception cref="DaemonSetupException">The variables are invalid, and the node has no network.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (_variables.Source is not { } source) return;
        if (_variables.Read(out var problem) is not { } text) Reject(source, problem);
        else if (NetworkInvite.FindSiteLink(text) is { } url) Link = new ConfiguredLink(source, url);
        else if (NetworkInvite.Parse(text, out problem) is not { } invite) Reject(source, problem);
        else await ApplyAsync(source, invite, at: [], cancellationToken);
    }

    /// <summary>Uses the invite that the variable <paramref name="source"/> contains or links to.</summary>
    /// <exception cref="DaemonSetupException">An address is invalid, and the node has no network.</exception>
    public async Task ApplyAsync(
        string source, NetworkInvite invite, IReadOnlyList<string> at, CancellationToken cancellation)
    {
        if (Current != invite.Network && store.Membership.IsConfigured(invite.Network)) LogLeft(source);
        else if (Current is { } current && current != invite.Network) ReportOtherNetwork(source, invite);
        else await JoinAsync(source, invite, [.. _variables.Addresses.Union(at)], cancellation);
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        _unused is { } unused && (unused.Network is null || unused.Network != Current) ? [unused.Problem] : [];

    private async Task JoinAsync(string source, NetworkInvite invite, string[] at, CancellationToken cancellation)
    {
        try
        {
            var restoredAsOfMs = store.Membership.RestoredAsOfMs;
            var (changed, targets) = await membership.JoinAsync(
                invite.ToString(), at, leaveCurrent: false, offer: null, cancellation);
            // The variable may be older than the network that a surviving disk names.
            if (changed && restoredAsOfMs is not null) store.Membership.MarkRestored(restoredAsOfMs);
            store.Membership.SetConfigured(invite.Network);
            if (changed) LogJoined(source);
            // A newer invite to the same network may have new addresses.
            else swarm.Post(new CoreInput.BootstrapRequested(targets.Addresses));
        }
        catch (CommandException e) when (e.Code == ErrorCode.BadAddress)
        {
            Reject(InviteEnvironmentVariables.JoinAt, e.Message);
        }
        catch (CommandException e) when (e.Code == ErrorCode.HasNetwork)
        {
            // A restored node has just rejoined the network that its disk names.
            ReportOtherNetwork(source, invite);
        }
    }

    private void ReportOtherNetwork(string source, NetworkInvite invite) => Report(
        $"{source} is an invite to another network, but this node stays in its current network",
        new RemedyAction(RemedyActionKind.ChangeNetwork, "network join INVITE", "Join another network")
            .Suggest(command => $"To switch networks and keep all files, run {command}", "All files are kept")
            .Or("to stay, remove the environment variable", "; "),
        invite.Network);

    private void Reject(string variable, string problem)
    {
        // A member must keep serving its copies, for example after the invite's file was deleted.
        if (Current is null) throw new DaemonSetupException($"{variable} cannot be used: {problem}");
        Report(
            $"{variable} cannot be used: {problem}",
            "This node is still in its network. Correct or remove the variable, and start the daemon again", null);
    }

    private void Report(string text, RemedyList remedy, NetworkId? network)
    {
        _unused = new UnusedInvite(new Diagnostic(DiagnosticKinds.InviteNotUsed, "", text, remedy), network);
        LogUnused(_unused.Problem);
    }

    [LoggerMessage(2220, LogLevel.Information,
        "Joined a network with the invite in {Variable}; trying its members until one answers")]
    private partial void LogJoined(string variable);

    [LoggerMessage(2221, LogLevel.Information,
        "Ignoring {Variable}, because this node has left that network; rejoin with `weightswarm network join INVITE`")]
    private partial void LogLeft(string variable);

    [LoggerMessage(2222, LogLevel.Warning, "{Problem}")]
    private partial void LogUnused(Diagnostic problem);
}
