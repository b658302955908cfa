using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>A warning about an origin, for the node's owner.</summary>
/// <param name="Origin">The origin's URL.</param>
/// <param name="Text">A sentence without a full stop.</param>
internal sealed record OriginWarning(string Origin, string Text);

/// <summary>
/// Tracks every origin this daemon has used, its health, and the secret paths through which the engines reach it. An
/// origin is not contacted until an engine requests data. Thread-safe.
/// </summary>
internal sealed class OriginBook : IDisposable
{
    private const int TokenBytes = 16;

    private readonly ConcurrentDictionary<string, OriginModel> _doors = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(Hash256 Model, string Origin), OriginModel> _models = new();
    private readonly ConcurrentDictionary<string, OriginServer> _servers = new(StringComparer.Ordinal);
    private readonly OriginClient _client;
    private readonly DaemonOptions _options;
    private readonly Clock _clock;
    private volatile Pace _pace = Pace.Real;

    /// <summary>Creates an empty tracker.</summary>
    public OriginBook(DaemonOptions options, Clock clock, ILogger<OriginBook> log)
    {
        (_options, _clock) = (options, clock);
        _client = new OriginClient(() => Rule);
        Relay = new RangeRelay(_client, () => _pace, clock, log);
    }

    internal RangeRelay Relay { get; }

    /// <summary>The addresses that may currently be connected to.</summary>
    internal AddressRule Rule => AddressRule.For(_options.Listen, _pace == Pace.Drill, _options.LocalOrigins);

    /// <summary>The network's timing profile; the real-time profile until set.</summary>
    public Pace Pace
    {
        get => _pace;
        set => _pace = value;
    }

    /// <summary>Current warnings for the owner.</summary>
    public IReadOnlyList<OriginWarning> Warnings =>
    [
        .. _models.Values.Select(WarningOf).OfType<OriginWarning>().Distinct()
            .OrderBy(warning => warning.Text, StringComparer.Ordinal),
    ];

    /// <summary>
    /// Returns why entries should not use this origin (most nodes would not connect to it), as text that follows the
    /// URL; null if it is acceptable.
    /// </summary>
    public string? Refusal(Origin origin)
    {
        var rule = Rule with { Public = true };
        var isOwn = origin.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
        var address = isOwn ? IPAddress.Loopback : IPAddress.TryParse(origin.Host, out var literal) ? literal : null;
        return address is null || rule.Allows(address) ? null
            : "is not on the internet, and nodes do not fetch from local addresses unless started with --local-origins";
    }

    /// <summary>Whether the entry has an origin that is believed to be usable now.</summary>
    public bool IsUsable(Entry entry)
    {
        if (entry.Origin.Length == 0 || Origin.Parse(entry.Origin, out _) is not { } origin) return false;
        var now = _clock.Now.MonotonicMs;
        // A backoff shorter than the request timeout does not make the origin unusable.
        if (_servers.TryGetValue(origin.Server, out var server) && server.Health.WaitMs(now) > _pace.OriginStallMs)
            return false;
        return !_models.TryGetValue((entry.ModelId, origin.ToString()), out var model) || model.Health.WaitMs(now) == 0;
    }

    /// <summary>Describes the current status of an entry's origin; empty if it has none.</summary>
    public string Describe(Entry entry)
    {
        if (entry.Origin.Length == 0) return "";
        if (Origin.Parse(entry.Origin, out var fault) is not { } origin) return $"not used: it {fault}";
        var now = _clock.Now.MonotonicMs;
        if (_models.TryGetValue((entry.ModelId, origin.ToString()), out var model) && model.Health.WaitMs(now) > 0)
            return $"not used for {DurationText.FormatCompact(model.Health.WaitMs(now))}: " +
                $"{model.Health.Trouble?.Detail}";
        if (_servers.TryGetValue(origin.Server, out var server) && server.Health.WaitMs(now) > 0)
            return $"not used for {DurationText.FormatCompact(server.Health.WaitMs(now))}: " +
                $"{server.Health.Trouble?.Detail}";
        return "available: used as a source while too few holders are online; never counts as a copy";
    }

    /// <summary>Creates a secret path token for an engine; null if the entry has no valid origin.</summary>
    internal string? Open(ModelContent content)
    {
        if (content.Entry.Origin.Length == 0 || Origin.Parse(content.Entry.Origin, out _) is not { } origin)
            return null;
        var model = _models.GetOrAdd((content.Entry.ModelId, origin.ToString()), _ => new OriginModel(
            content, origin, ServerOf(origin)));
        var token = RandomNumberGenerator.GetHexString(2 * TokenBytes, lowercase: true);
        _doors[token] = model;
        return token;
    }

    /// <summary>Revokes a token.</summary>
    internal void Close(string token) => _doors.TryRemove(token, out _);

    /// <summary>Returns the health and concurrency limit of the server that hosts an origin.</summary>
    internal OriginServer ServerOf(Origin origin) => _servers.GetOrAdd(origin.Server, _ => new OriginServer());

    /// <summary>Returns the model that a token was issued for; null for an unknown token.</summary>
    internal OriginModel? Behind(string token) => _doors.GetValueOrDefault(token);

    /// <inheritdoc/>
    public void Dispose()
    {
        _client.Dispose();
        foreach (var server in _servers.Values) server.Dispose();
    }

    /// <summary>Warns only about faulty origins; a slow or busy server is not worth the owner's attention.</summary>
    private OriginWarning? WarningOf(OriginModel model)
    {
        var wait = model.Health.WaitMs(_clock.Now.MonotonicMs);
        return wait > 0 && model.Health.Trouble is { } trouble
            ? new OriginWarning(model.Origin.ToString(),
                $"{model.Name}: its origin {model.Origin} is not used for {DurationText.FormatCompact(wait)}: " +
                $"{trouble.Detail}")
            : null;
    }
}
