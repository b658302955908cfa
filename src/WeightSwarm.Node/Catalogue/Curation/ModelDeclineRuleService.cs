using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Manages the owner's rules for which models this node will not store, and publishes every change.</summary>
public sealed class ModelDeclineRuleService(
    NodeStore store, NodeDescriptionPublisher description, DeclinedHashMatcher hashes, SwarmHandle swarm, Clock clock)
    : PeriodicLoop(clock)
{
    private static readonly string[] _hazards =
    [
        ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.DangerousPickle, ModelSafetyLabels.ContainsCode,
        ModelSafetyLabels.Unknown, ModelSafetyLabels.SafeFormatsOnly,
    ];

    private readonly Lock _lock = new();
    private readonly AsyncLock _publishing = new();
    private volatile bool _mayHaveModelRules = true;

    /// <inheritdoc/>
    protected override long IntervalMs => 5_000;

    /// <summary>The rules, ordered by number.</summary>
    public IReadOnlyList<StoredModelDeclineRule> Rules => store.Declines.Load();

    /// <summary>Adds a rule unless an identical one exists, and returns its number.</summary>
    /// <exception cref="CommandException">The rule is empty, can never match, or exceeds the limit on
    /// rules.</exception>
    public int Decline(ModelDeclineRule rule) => TryDecline(rule) ?? throw new CommandException(
        ErrorCode.TooManyRules,
        $"there are already {Rules.Count(stored => stored.Hash is null)} rules for declining models; " +
        $"the limit is {ModelDeclineRule.MaxRules} rules " +
        $"and {ModelDeclineRule.MaxBytes} bytes in total: remove rule N with `weightswarm accept N`");

    /// <summary>Adds a rule like <see cref="Decline"/>; returns null if the limit of rules is reached.</summary>
    public int? TryDecline(ModelDeclineRule rule)
    {
        Check(rule);
        lock (_lock)
        {
            var rules = Rules.Where(stored => stored.Hash is null).ToList();
            if (rules.FirstOrDefault(stored => stored.Rule == rule) is { } existing) return existing.Number;
            if (!DeclineRuleCodec.AreWithinLimits([.. rules.Select(stored => stored.Rule), rule])) return null;
            var number = store.Declines.Add(rule, Clock.Now.UnixMs);
            description.Refresh();
            return number;
        }
    }

    /// <summary>Adds a rule for a hash unless there is one, and returns its number. These have no limit.</summary>
    /// <exception cref="CommandException">The hash is malformed, or is not the only condition.</exception>
    public int DeclineHash(ModelDeclineRule rule, DeclinedHash hash)
    {
        var (hex, isFile) = (hash.InfoHash + hash.FileHash, hash.FileHash.Length > 0);
        var hasBothHashes = isFile && hash.InfoHash.Length > 0;
        if (!rule.IsEmpty || hasBothHashes)
            throw new CommandException(ErrorCode.BadHash, "a hash must be a rule's only condition: add separate rules");
        var hasValidLength = isFile ? hex.Length == 64 : hex.Length is 40 or 64;
        if (!hex.All(char.IsAsciiHexDigitLower) || !hasValidLength)
            throw new CommandException(ErrorCode.BadHash, isFile
                ? $"--file-hash '{hex}' is not a SHA-256 of 64 hex digits; `sha256sum FILE` prints one"
                : $"--info-hash '{hex}' does not have 40 or 64 hex digits; `weightswarm show MODEL` prints it as ID");
        CheckText("reason", ErrorCode.BadReason, rule.Reason, ModelDeclineRule.MaxReasonLength);
        lock (_lock)
        {
            var number = Rules.FirstOrDefault(stored => stored.Hash == hash)?.Number
                ?? store.Declines.Add(rule, Clock.Now.UnixMs, hash);
            hashes.Reload();
            return number;
        }
    }

    /// <summary>Removes a decline rule, so that the models it matched may be stored again.</summary>
    /// <exception cref="CommandException">No rule has that number.</exception>
    public void Accept(int number)
    {
        lock (_lock)
        {
            if (!store.Declines.Remove(number))
                throw new CommandException(
                    ErrorCode.NoSuchRule, $"there is no rule {number}; `weightswarm declined` lists them");
            hashes.Reload();
            description.Refresh();
        }
    }

    /// <summary>
    /// Gives this node's planner and its peers, which have no file lists, a rule for each catalogued model that matches
    /// a hash, or that <c>unshare</c> removed by itself. The hashes themselves are never published.
    /// </summary>
    public async Task PublishAsync(CancellationToken cancellation)
    {
        using var locked = await _publishing.EnterAsync(cancellation);
        var unshared = store.Unshared.ListLocalRules().Select(rule => rule.Model).ToHashSet();
        _mayHaveModelRules = !hashes.IsEmpty || unshared.Count > 0;
        var models = (_mayHaveModelRules ? await swarm.GetViewAsync(cancellation) : null)?.Models ?? [];
        // A record has room for only the first rules, and those for hashes also forbid relaying.
        var rules = models.SelectMany(model => hashes.Match(model.Entry).Take(1), (model, one) => (model, one.Rule))
            .Concat(models.Where(model => unshared.Contains($"{model.Entry.ModelId}"))
                .Select(model => (model, Rule: ModelDeclineRuleStore.CreateUnshareRule(name: ""))))
            .Select(one => one.Rule with { ModelPrefix = ModelDeclineRule.GetPrefix(one.model.Entry.ModelId) })
            .ToList();
        if (rules.SequenceEqual(description.DeclinedModels)) return;
        description.DeclinedModels = rules;
        description.Refresh();
    }

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping) =>
        _mayHaveModelRules || !hashes.IsEmpty ? PublishAsync(stopping) : Task.CompletedTask;

    private static void Check(ModelDeclineRule rule)
    {
        if (rule.IsEmpty)
            throw new CommandException(ErrorCode.NoCriterion,
                "specify which models to decline with --licence, --larger-than, --name, --hazard or a hash");
        CheckText("licence", ErrorCode.BadLicence, rule.Licence, ModelDeclineRule.MaxLicenceLength);
        CheckText("name", ErrorCode.BadName, rule.Name, ModelDeclineRule.MaxNameLength);
        CheckText("reason", ErrorCode.BadReason, rule.Reason, ModelDeclineRule.MaxReasonLength);
        if (rule.LargerThan is < 0 or > 1L << 60)
            throw new CommandException(
                ErrorCode.BadSize, $"--larger-than {rule.LargerThan} is out of range: the maximum is 1 EiB");
        if (rule.Name.Length > 0 && !rule.Name.Contains('/', StringComparison.Ordinal) && rule.Name != "**")
            throw new CommandException(ErrorCode.BadName,
                $"--name '{rule.Name}' cannot match any model: use ORG/MODEL, such as 'acme/*' or '*/*-instruct'");
        if (rule.Name.Contains(':', StringComparison.Ordinal))
            throw new CommandException(ErrorCode.BadName,
                $"--name '{rule.Name}' cannot match any model, because a name covers all of its quantisations: to " +
                "decline only one, give it to `weightswarm unshare`");
        if (rule.Hazard.Length > 0 && !_hazards.Contains(rule.Hazard))
            throw new CommandException(
                ErrorCode.BadHazard, $"--hazard '{rule.Hazard}' is unknown: use one of {string.Join(", ", _hazards)}");
        CheckLicence(rule.Licence);
    }

    /// <summary>Rejects a misspelt or compound licence. Patterns with wildcards are not checked.</summary>
    private static void CheckLicence(string licence)
    {
        if (licence.Length == 0 || licence.AsSpan().ContainsAny('*', '?')) return;
        var known = SpdxLicenceValidator.Check(licence);
        if (known.Licence is null)
            throw new CommandException(
                ErrorCode.BadLicence, $"{known.Reason}; for a pattern, use '*', as in CC-BY-NC-*");
        if (licence.Contains(" AND ", StringComparison.OrdinalIgnoreCase) ||
            licence.Contains(" OR ", StringComparison.OrdinalIgnoreCase))
            throw new CommandException(
                ErrorCode.BadLicence, $"'{licence}' combines several licences: decline each one separately");
    }

    private static void CheckText(string option, ErrorCode code, string text, int maxLength)
    {
        if (text.Length > maxLength || text.Any(char.IsControl))
            throw new CommandException(
                code, $"--{option} must be at most {maxLength} printable characters (it has {text.Length})");
    }
}
