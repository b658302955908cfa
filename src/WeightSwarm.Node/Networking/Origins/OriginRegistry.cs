using System.Collections.Concurrent;
using System.Security.Cryptography;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Tracks the health of download origins (the URLs that models came from). Also issues the secret tokens with which
/// torrent engines reach them through <see cref="WebSeedProxyServer"/>. An origin is not contacted until an engine
/// requests data. Thread-safe.
/// </summary>
public sealed class OriginRegistry : IDiagnosticSource, IDisposable
{
    private const int TokenBytes = 16;

    private readonly ConcurrentDictionary<string, ModelOriginState> _modelsByToken = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(Hash256 Model, string Origin), ModelOriginState> _models = new();
    private readonly ConcurrentDictionary<string, OriginThrottle> _servers = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string Server, ProxyEndpoint Proxy), OriginThrottle> _proxied = new();
    private readonly RestrictedHttpClient _client;
    private readonly DaemonOptions _options;
    private readonly Clock _clock;
    private readonly SwarmHandle? _swarm;

    /// <summary>Creates a registry whose HTTP client obeys the daemon's network options.</summary>
    public OriginRegistry(DaemonOptions options, Clock clock, ILogger<OriginRegistry> log, SwarmHandle? swarm = null)
    {
        (_options, _clock, _swarm) = (options, clock, swarm);
        _client = CreateClient();
        Relay = new WebSeedRangeProxy(() => Timings, clock, log);
    }

    internal WebSeedRangeProxy Relay { get; }

    /// <summary>The rule that decides which IP addresses the daemon may currently download from.</summary>
    private OutboundAddressPolicy Rule =>
        OutboundAddressPolicy.Create(_options.Listen, Timings.IsDrill, _options.LocalOrigins);

    /// <summary>The network's timing profile. Without a daemon, it defaults to the real-time profile.</summary>
    public TimingProfile Timings { get => _swarm?.Timings ?? field; set; } = TimingProfile.Real;

    /// <summary>The model URLs that are currently failing.</summary>
    internal IEnumerable<Diagnostic> Warnings =>
        _models.Values.Select(Diagnose).OfType<Diagnostic>().OrderBy(one => one.Text, StringComparer.Ordinal);

    /// <summary>
    /// Whether downloads from any server or model URL are backing off after a failure. If so, the result of
    /// <see cref="IsUsable(CatalogueEntry)"/> can change just because time passes.
    /// </summary>
    internal bool HasBackoff => _servers.Select(server => server.Value.Health)
        .Concat(_models.Select(model => model.Value.Health))
        .Any(breaker => breaker.GetRemainingBackoffMs(_clock.Now.MonotonicMs) > 0);

    /// <summary>Creates a client for servers that the owner did not choose. It never uses a proxy.</summary>
    public RestrictedHttpClient CreateClient() => new(CreateRouter());

    /// <summary>Creates the connector of <see cref="CreateClient"/>.</summary>
    public OutboundHttpConnector CreateRouter() => new(() => Rule, new InterfaceBoundConnector(_options));

    /// <summary>
    /// Returns why a catalogue entry should not name this download origin (most nodes would not connect to it), as a
    /// phrase to print after the URL; null if the origin is acceptable.
    /// </summary>
    public string? GetRejectionReason(OriginUrl origin)
    {
        var rule = Rule with { Public = true };
        var isLocalhost = origin.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
        var address = isLocalhost ? IPAddress.Loopback
            : IPAddress.TryParse(origin.Host, out var literal) ? literal : null;
        return address is null || rule.Allows(address) ? null
            : "is a local or private address, which nodes do not fetch from unless started with --local-origins";
    }

    /// <summary>Whether the catalogue entry has a download origin that is believed to be usable now.</summary>
    public bool IsUsable(CatalogueEntry entry)
    {
        if (entry.Origin.Length == 0 || OriginUrl.Parse(entry.Origin, out _) is not { } origin) return false;
        return IsUsable(
            _servers.GetValueOrDefault(origin.Server), _models.GetValueOrDefault((entry.ModelId, origin.ToString())));
    }

    /// <summary>Whether neither a server nor the model on it is backing off for long. Null means never tried.</summary>
    internal bool IsUsable(OriginThrottle? server, ModelOriginState? model)
    {
        var now = _clock.Now.MonotonicMs;
        return (server is null || server.Health.GetRemainingBackoffMs(now) <= Timings.OriginWaitMs)
            && (model is null || model.Health.GetRemainingBackoffMs(now) == 0);
    }

    /// <summary>Lists the models whose origins last reported a file as missing or forbidden.</summary>
    public IEnumerable<Hash256> ListRefusedModels() => _models
        .Where(pair => pair.Value.Health.LastError?.Kind is OriginErrorKind.Gone or OriginErrorKind.Refused)
        .Select(pair => pair.Key.Model);

    /// <summary>Returns the origin's status, worded to follow "the origin is"; empty if there is none.</summary>
    public string Describe(CatalogueEntry entry)
    {
        if (entry.Origin.Length == 0) return "";
        if (OriginUrl.Parse(entry.Origin, out var fault) is not { } origin) return $"not used: it {fault}";
        return DescribeBackoff(_models.GetValueOrDefault((entry.ModelId, origin.ToString()))?.Health)
            ?? DescribeBackoff(_servers.GetValueOrDefault(origin.Server)?.Health)
            ?? "available: nodes download from it as well as from each other, but it never counts as a copy";
    }

    /// <summary>Lists a model's download origin with its number of connections; empty unless it is usable.</summary>
    internal IEnumerable<(ModelOriginState Server, int Connections)> ListUsable(ModelContent metadata)
    {
        if (!IsUsable(metadata.Entry) || OriginUrl.Parse(metadata.Entry.Origin, out _) is not { } origin) return [];
        var state = _models.GetOrAdd((metadata.Entry.ModelId, origin.ToString()), _ => new ModelOriginState(
            new WebSeedFiles(metadata), origin, GetServer(origin), _client));
        return [(state, OriginThrottle.MaxRequests)];
    }

    /// <summary>Creates the secret token for a web seed URL that leads to the given server.</summary>
    internal string IssueToken(ModelOriginState model)
    {
        var token = RandomNumberGenerator.GetHexString(2 * TokenBytes, lowercase: true);
        _modelsByToken[token] = model;
        return token;
    }

    /// <summary>Revokes a web seed token, so that its URL stops working.</summary>
    internal void RevokeToken(string token)
    {
        // A model's state holds its metadata, and is worth keeping only while it records a failure.
        if (_modelsByToken.TryRemove(token, out var model) && model.Health.LastError is null
            && !_modelsByToken.Values.Contains(model) && model.Served.Content is { } content)
            _models.TryRemove(KeyValuePair.Create((content.Entry.ModelId, model.Origin.ToString()), model));
    }

    /// <summary>
    /// Returns the circuit breaker and concurrency limit for a download origin's server. They are kept per proxy,
    /// because a server may be unreachable directly but reachable through a proxy.
    /// </summary>
    public OriginThrottle GetServer(OriginUrl origin, ProxyEndpoint? proxy = null) => proxy is null
        ? _servers.GetOrAdd(origin.Server, _ => new OriginThrottle())
        : _proxied.GetOrAdd((origin.Server, proxy), _ => new OriginThrottle());

    /// <summary>Returns the model that a web seed token was issued for; null for an unknown token.</summary>
    internal ModelOriginState? FindByToken(string token) => _modelsByToken.GetValueOrDefault(token);

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) => Warnings;

    /// <inheritdoc/>
    public void Dispose()
    {
        _client.Dispose();
        foreach (var server in _servers.Values.Concat(_proxied.Values)) server.Dispose();
    }

    /// <summary>Returns a problem if a model's download origin is faulty; null if it is only slow or busy.</summary>
    private Diagnostic? Diagnose(ModelOriginState model) => DescribeBackoff(model.Health) is { } backoff
        ? new Diagnostic(
            DiagnosticKinds.OriginUnusable, $"{model.Origin}",
            $"{model.Served.Name}: its origin {model.Origin} is {backoff}",
            "No action is needed: the model is downloaded from other sources")
        : null;

    private string? DescribeBackoff(OriginCircuitBreaker? breaker) =>
        breaker?.GetRemainingBackoffMs(_clock.Now.MonotonicMs) is > 0 and var remainingMs
            ? $"not used for the next {DurationFormatter.FormatCompact(remainingMs)}: {breaker.LastError?.Detail}"
            : null;
}
