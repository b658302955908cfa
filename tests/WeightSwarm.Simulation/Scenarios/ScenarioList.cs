using WeightSwarm.Simulation.Scenarios.Friends;
using WeightSwarm.Simulation.Scenarios.Launch;

namespace WeightSwarm.Simulation.Scenarios;

internal static class ScenarioList
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        new FiveDrill(), new SmallDisks("small-disks", 80, 0), new SmallDisks("small-disks-slow", 1_000, 5_000),
        new CrashThirty(), new Partition(), new Restart(), new ClockSkew(),
        new Draining(), new Trimming(), new TrimmingWhileFlapping(), new TrimmingWithRestarts(), new StolenKey(),
        new Pinning(), new FullNetwork("full", makesRoom: true, pins: false),
        new FullNetwork("full-pinned", makesRoom: true, pins: true),
        new FullNetwork("full-off", makesRoom: false, pins: false), new FullNetworkOfThree(), new Overcommitted(),
        new OriginOnly("origin-only", isFull: false), new OriginOnly("origin-only-full", isFull: true),
        new VanishedOrigins("vanished", 8, 2, 4), new VanishedOrigins("vanished-small", 20, 5, 3.6),
        new VanishedOrigins("vanished-large", 10, 40, 3.6),
        new SplitDay(), new FlappingFour(), new OneWay(), new SwizzleClog(), new ClockFaults(), new DiskFaults(),
        new Replay("replay", 90), new Replay("replay-10", 10), new LeaseRenewals(), new GarbageFlood(),
        new Sybil("sybil-16", 16), new Sybil("sybil-2k", 2_000), new Eclipse(), new ClonedNode(),
        new Squatters("squatters", lies: false), new Squatters("squatters-lie", lies: true),
        new OldBackup("old-backup", 30), new OldBackup("backup-5", 5),
        new AbsenceDetection("detect-loss", 5, 50, 0), new AbsenceDetection("detect-starved", 5, 50, 10),
        new KillPoints("kill-points", 500), new KillPoints("kill-40", 40), new PowerCuts(), new Blackout(),
        new BitRot("bit-rot", 250, 35), new BitRot("bit-rot-2", 40, 2), new LostDatabase(), new Shrinking(),
        new Mounts(), new DrainThirty(), new DominantAutonomousSystem(), new WholeCopies(), new Consolidating(),
        new Liars("liars", 30), new Liars("liars-3", 3), new Outsourcing(), new MixedSources(),
        new FewFriends("friends-2", 2, 90), new FewFriends("friends-3", 3, 90), new FewFriends("friends-5", 5, 90),
        new FewFriends("friends-10", 10, 90), new FewFriends("friends-short", 5, 16),
        new ArchiveLaunch("launch", 200, 60, gossips: false), new ArchiveLaunch("launch-small", 24, 6, gossips: true),
        new FriendsLeaving("leave", [100, 50, 0], 2), new FriendsLeaving("leave-halves", [50, 50], 2),
        new FriendsLeaving("leave-all", [0, 0, 0], 2) { IsBlocked = true },
        new FriendsLeaving("leave-asleep", [100, 0], 3) { HasSleeper = true },
        new Steady("steady-100", 100, 30, 36), new Steady("steady-day", 100, 1, 36), new Steady("steady-4", 100, 4, 36),
        new Steady("steady-1k", 1_000, 1, 36), new Steady("steady-10k", 10_000, 1, 100),
    ];

    // Faults of networks, clocks and keys, and hostile nodes.
    private static readonly string[] _gossip =
    [
        "split-day", "flap-4", "one-way", "swizzle-clog", "clock-faults", "backup-5", "clone", "replay-10",
        "garbage", "sybil-16", "sybil-2k", "eclipse", "stolen-key",
    ];

    // Node, power and disk faults, shrinking donations, and nodes that lie about their holdings.
    private static readonly string[] _planner =
    [
        "crash-30", "restart", "kill-points", "power-cut", "power-all", "disk-faults", "bit-rot", "database-lost",
        "small-disks", "small-disks-slow", "shrink", "mounts", "trim", "trim-flap", "drain", "drain-30", "liars-3",
        "outsource", "squatters", "squatters-lie", "whole-copies", "consolidate",
        "pin", "full", "full-pinned", "full-off", "overcommitted", "vanished", "sources", "origin-only",
        "origin-only-full", "leave", "leave-halves", "leave-all", "leave-asleep",
    ];

    /// <summary>Returns the named scenario, or all scenarios of a group (gossip, planner, friends, all).</summary>
    public static IReadOnlyList<Scenario> Find(string name) => name switch
    {
        "all" => All,
        "gossip" => [.. _gossip.SelectMany(Find)],
        "planner" => [.. _planner.SelectMany(Find)],
        "friends" => [.. All.Where(s => s is FewFriends { Days: 90 })],
        _ => [.. All.Where(s => s.Name == name)],
    };
}
