using BenchmarkDotNet.Running;
using WeightSwarm.Benchmarks.Bandwidth;
using WeightSwarm.Benchmarks.Flood;
using WeightSwarm.Benchmarks.Ingest;
using WeightSwarm.Benchmarks.Loading;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Seeding;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.IntegrationTests.Daemon.Hostile;

namespace WeightSwarm.Benchmarks;

/// <summary>What <c>tests/bench</c> can measure.</summary>
internal static class BenchList
{
    private const string Json = "  --json FILE       writes the figures there too";
    private const string Folder = "  --folder DIR      where its files go (the temporary folder)";

    /// <summary>By name.</summary>
    public static IReadOnlyDictionary<string, Bench> All { get; } = new SortedDictionary<string, Bench>(
        StringComparer.Ordinal)
    {
        ["bandwidth"] = new("how near an engine stays to its limits, up and down", $"""
              --seconds N       measured at each limit (15)
            {Folder}
            {Json}
            """, BandwidthBench.Run),
        ["engine"] = new("the engine's settings, each beside the daemon's own over loopback", $"""
              --settings LIST   as a=1,b=2+c=3: with commas between trials, and + within one (those of interest)
              --bytes SIZE      of the model that is sent (1G)
              --rounds N        of each trial (3)
              --source DIR      from where it is sent (the temporary folder)
              --target DIR      where it goes to (the temporary folder)
              --markdown FILE   writes the table there too
            {Json}
            """, EngineBench.Run),
        ["flood"] = new("hostile peers: what they cost a daemon, and those who gossip through it", $"""
              --peers N         that attack, on loopback (50)
              --rate SIZE       that each sends in a second, at most (10000000)
              --seconds N       measured, in peace and under the flood (20)
              --kind KIND       of garbage: {string.Join(", ", Enum.GetNames<Garbage>())}
                                (all of them)
              --beside 1        attacks another daemon on the same machine: what the load alone costs
            {Folder}
            {Json}
            """, FloodBench.Run),
        ["ingest"] = new("hashing a model: ours, libtorrent and sha256sum, the limit of the processor", $"""
              --size SIZE       of the model (2G)
              --rounds N        of each program (5)
              --piece SIZE      piece length (as `add` chooses it)
            {Folder}
            {Json}
            """, IngestBench.Run),
        ["loading"] = new("a file through the endpoint for tools, beside openssl hashing the same file", $"""
              --bytes SIZE      of the file (1G)
              --rounds N        of each server (5)
            {Folder}
            {Json}
            """, LoadingBench.Run),
        ["models"] = new("what 2,000 models cost one daemon: start, idle processor time, memory", $"""
              --models N        in its catalogue (2000)
              --place PLACE     folder: all of them served in place; donation: all of them donated (folder)
              --seconds N       for which it is watched while idle (60)
            {Folder}
            {Json}
            """, ModelsBench.Run),
        ["planner"] = new("what planning costs", """
              takes the options of BenchmarkDotNet, such as --list flat and --filter '*Candidate*' (all)
            """, Planner),
        ["seeding"] = new("seeding from a cold hard disk, beside plain reading of the same file", $"""
              --bytes SIZE      of the model that is sent (128M)
              --rounds N        of each way to read (3)
              --times N         slower than a hard disk, so that the processor has no part in the ratio (5)
              --also LIST       once more with these settings of all peers, as a=1,b=2+c=3
              --source DIR      where the disk's bytes are kept (the temporary folder)
              --target DIR      where the peers write to (the temporary folder)
            {Json}
            """, SeedingBench.Run),
        ["speed"] = new("transfers over loopback: ours, libtorrent's Python client, aria2, Transmission", $"""
              --bytes SIZE      of the model that is sent (4G)
              --rounds N        of each client (3)
              --state LIST      of the page cache: warm, cold, or warm,cold (warm)
              --cut SECONDS     after which a transfer is ended, and its rate so far taken (100)
              --also SETTINGS   a fifth client: ours, with settings of the engine such as aio_threads=4
              --source DIR      from where it is sent (the temporary folder)
              --target DIR      where it goes to (the temporary folder)
            {Json}
            """, SpeedBench.Run),
    };

    private static int Planner(string[] arguments)
    {
        BenchmarkSwitcher.FromAssembly(typeof(Bench).Assembly)
            .Run(arguments.Length == 0 ? ["--filter", "*"] : arguments);
        return 0;
    }
}
