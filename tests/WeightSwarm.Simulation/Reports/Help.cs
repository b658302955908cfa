using WeightSwarm.Simulation.Fuzz;
using WeightSwarm.Simulation.Overlay;

namespace WeightSwarm.Simulation.Reports;

/// <summary>Help text for the commands of <c>tests/simulate</c>.</summary>
internal static class Help
{
    private const string Seeds = "  --seeds A..B      one run per seed (1..1)";
    private const string Jobs = "  --jobs N          concurrent runs (1)";
    private const string Json = "  --json FILE       also writes the figures to FILE, for compare";

    private static readonly (string Usage, string Summary, string Options)[] _commands =
    [
        ("list", "lists the scenarios", ""),
        ("run NAME", "runs one scenario or a group (gossip, planner, all) and checks the invariants", $"""
            {Seeds}
              --nodes N         (set by the scenario)
              --for SECONDS     stops after this much simulated time
            {Jobs}
              --trace           prints every event
              --literal         disables shortcuts between events: slower, and must give the same log
            {Json}
            """),
        ("compare A.json B.json", "shows regressions between two reports", ""),
        ("overlay", "measures gossip without the planner, in networks too large to simulate with full nodes", $"""
              --nodes N         10 to 1000000 (100)
            {Seeds}
              --only PART       {string.Join(", ", OverlayRun.TrialNames)}
            {Json}
            """),
        ("churn", "maintains a catalogue on machines that join, leave and fail, under our policy and simpler ones", $"""
            {Seeds}
              --nodes N         machines (300)
              --slices S        in the catalogue, of 1 GiB each (36000)
              --days D          days to simulate (1095)
              --sizes NAME      of models and donations: mixed or equal (mixed)
              --setting NAME    steady, harsh, outage or lose30 (steady)
              --policy A,B      ours, upgraded, groups, at-once, by-free-space or all (all)
            {Jobs}
            {Json}
            """),
        ("packing", "fills networks that are short of space, and compares their whole copies with the best", $"""
            {Seeds}
              --nodes N         at least 3 (drawn from 3 to 12)
            {Jobs}
            """),
        ("durability", "compares the loss probability that `health` reports with simulated losses", $"""
            {Seeds}
            {Jobs}
            """),
        ("trims", "counts how often copies fall below the target, under the release rule and naive ones", """
              --trials N        per rule (20000)
              --seed S          of the first trial (1)
            """),
        ("proofs", "checks that honest audits pass and mutated proofs fail", """
              --trials N        (20000)
              --seed S          (1)
            """),
        ("fuzz", "feeds mutated input to every parser", $"""
              --inputs N        over all parsers (1000000)
              --seed S          of the mutations (1)
              --only TARGET     {FormatTargets()}
            """),
    ];

    /// <summary>Returns a command's help, or the command list if the name is unknown.</summary>
    public static string GetText(string name)
    {
        foreach (var (command, summary, options) in _commands)
            if (command.Split(' ')[0] == name)
                return "usage: tests/simulate " +
                    $"{command}{(options.Length > 0 ? " [options]" : "")}\n{summary}\n{options}";
        return "usage: tests/simulate COMMAND; tests/simulate COMMAND --help lists its options\n"
            + string.Join('\n', _commands.Select(command => $"  {command.Usage,-22} {command.Summary}"));
    }

    // Five names per line fit the help layout.
    private static string FormatTargets() => string.Join(
        ",\n                    ",
        FuzzTargets.Create().Select(target => target.Name).Chunk(5).Select(names => string.Join(", ", names)));
}
