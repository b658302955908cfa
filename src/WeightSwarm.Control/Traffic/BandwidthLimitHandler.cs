using WeightSwarm.Control.Server;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Traffic;

/// <summary>Handles <c>limits</c>, <c>limits set</c> and <c>limits clear</c>.</summary>
public sealed class BandwidthLimitHandler(
    Clock clock, BandwidthLimiter bandwidth, MonthlyTrafficCounter monthly, PauseConditionMonitor pauseMonitor,
    SupersededLimitRemover superseded) : IControlHandler, IStatusSource
{
    private const ulong MinRate = SettingValueType.MinRate;

    private const int MaxRules = 64;

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("ShowLimits", ShowLimitsAsync),
        new("SetLimits", SetLimitsAsync),
        new("ClearLimits", ClearLimitsAsync),
    ];

    /// <summary>Sets a rate limit or the monthly cap.</summary>
    public async Task<LimitsReply> SetLimitsAsync(SetLimitsRequest request, CancellationToken cancellation)
    {
        var hasRate = request.HasUp || request.HasDown;
        if (!hasRate && !request.HasMonthly)
            throw new CommandException(
                ErrorCode.NoRate, "no rate given: use --up RATE, --down RATE, or both, or --monthly SIZE");
        if (request.HasMonthly) ValidateMonthly(request, hasRate);
        var rule = new RateLimitRule(
            [.. request.When.Select(ParseWindow).Distinct()],
            request.HasUp ? ValidateRate(request.Up, "up") : null,
            request.HasDown ? ValidateRate(request.Down, "down") : null);
        // An earlier `config set` that is still pending must not undo this command.
        await superseded.RemoveAsync(cancellation);
        var schedule = hasRate ? bandwidth.CliRules.With(rule) : bandwidth.CliRules;
        if (schedule.Rules.Length > MaxRules)
            throw new CommandException(
                ErrorCode.TooManyRules,
                $"there are already {MaxRules} rules: list them with `weightswarm limits`, and remove one with " +
                "`weightswarm limits clear --when TIMES`");
        if (request.HasMonthly) monthly.SetCliCap((long)request.Monthly);
        return await ApplyAsync(schedule, cancellation);
    }

    /// <summary>Removes limits that a command has set.</summary>
    public async Task<LimitsReply> ClearLimitsAsync(ClearLimitsRequest request, CancellationToken cancellation)
    {
        var rules = bandwidth.CliRules.Rules;
        var kept = rules;
        if (request.When.Count > 0)
        {
            var when = new RateLimitRule([.. request.When.Select(ParseWindow).Distinct()], null, null).When;
            kept = rules.RemoveAll(r => r.When == when);
            if (kept.Length == rules.Length)
                throw new CommandException(
                    ErrorCode.NoSuchRule,
                    bandwidth.Configured.Rules.Any(r => r.When == when)
                        ? $"the rule for '{when}' comes from the configuration: change it there, or set another rule " +
                            "for these times; `weightswarm config show` shows where it is defined"
                        : $"there is no rule for '{when}'; `weightswarm limits` lists them");
        }
        else
        {
            kept = [];
            monthly.SetCliCap(null);
        }
        return await ApplyAsync(new RateLimitSchedule(kept), cancellation);
    }

    private async Task<LimitsReply> ApplyAsync(RateLimitSchedule schedule, CancellationToken cancellation)
    {
        await bandwidth.SetAsync(schedule, cancellation);
        await pauseMonitor.ApplyAsync(cancellation);
        return await ShowLimitsAsync(cancellation);
    }

    /// <summary>Lists the limits, and those in force now.</summary>
    public async Task<LimitsReply> ShowLimitsAsync(CancellationToken cancellation)
    {
        var reply = new LimitsReply { InForce = await GetLimitsInForceAsync(cancellation) };
        var commanded = bandwidth.CliRules.Rules;
        foreach (var rule in bandwidth.Schedule.Rules)
        {
            var info = MapRule(rule);
            info.IsConfigured = !commanded.Any(other => ReferenceEquals(other, rule));
            reply.Rules.Add(info);
        }
        return reply;
    }

    /// <inheritdoc/>
    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation) =>
        reply.Limits = await GetLimitsInForceAsync(cancellation);

    private async Task<LimitsInForce> GetLimitsInForceAsync(CancellationToken cancellation)
    {
        var usage = await bandwidth.CountTrafficAsync(cancellation);
        var decision = bandwidth.GetCurrentDecision();
        return new LimitsInForce
        {
            Up = (ulong)decision.Limits.Up,
            Down = (ulong)decision.Limits.Down,
            When = decision.When,
            NextChangeMs = (ulong)(decision.NextChange?.ToUnixTimeMilliseconds() ?? 0),
            TimeZone = clock.Time.LocalTimeZone.Id,
            Monthly = new MonthlyTrafficInfo
            {
                Bytes = (ulong)usage.Bytes,
                CapBytes = (ulong)usage.CapBytes,
                ResetsMs = (ulong)usage.ResetsAt.ToUnixTimeMilliseconds(),
            },
        };
    }

    private static LimitRuleInfo MapRule(RateLimitRule rule)
    {
        var info = new LimitRuleInfo();
        info.When.AddRange(rule.Windows.Select(w => w.ToString()));
        if (rule.Up is { } up) info.Up = (ulong)up;
        if (rule.Down is { } down) info.Down = (ulong)down;
        return info;
    }

    private static WeeklyTimeWindow ParseWindow(string text) => WeeklyTimeWindow.Parse(text)
        ?? throw new CommandException(
            ErrorCode.BadWhen,
            $"'{text}' is not a valid time window; examples: 'mon-fri 08:00-18:00', 'sat,sun' or '22:00-06:00'");

    private static void ValidateMonthly(SetLimitsRequest request, bool hasRate)
    {
        if (request.Monthly > long.MaxValue)
            throw new CommandException(
                ErrorCode.BadSize,
                $"--monthly {request.Monthly} bytes is out of range: use a size such as 1TB, or unlimited");
        if (request.When.Count > 0 && !hasRate)
            throw new CommandException(
                ErrorCode.BadWhen,
                $"--when '{request.When[0]}' applies only to --up and --down: use --monthly without it");
    }

    private static int ValidateRate(ulong rate, string direction)
    {
        if (rate == 0 || rate is >= MinRate and <= int.MaxValue) return (int)rate;
        throw new CommandException(
            ErrorCode.BadRate,
            $"--{direction} {rate} bytes per second is out of range: use {ByteSize.Format((long)MinRate)} to " +
            $"{ByteSize.Format(int.MaxValue)}, or unlimited");
    }
}
