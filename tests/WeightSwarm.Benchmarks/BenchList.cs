using BenchmarkDotNet.Running;
using WeightSwarm.Benchmarks.Bandwidth;
using WeightSwarm.Benchmarks.Copies;
using WeightSwarm.Benchmarks.Dht;
using WeightSwarm.Benchmarks.Finding;
using WeightSwarm.Benchmarks.Flood;
using WeightSwarm.Benchmarks.Follow;
using WeightSwarm.Benchmarks.Gateway;
using WeightSwarm.Benchmarks.Idle;
using WeightSwarm.Benchmarks.Ingest;
using WeightSwarm.Benchmarks.Lines;
using WeightSwarm.Benchmarks.Loading;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Origin;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Restore;
using WeightSwarm.Benchmarks.Seeding;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Benchmarks.Terabytes;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks;

/// <summary>The benchmarks of <c>tests/bench</c>.</summary>
internal static class BenchList
{
    private const string Json = "  --json FILE       also writes the figures to FILE";
    private const string Folder = "  --folder DIR      folder for its files (the temporary folder)";

    public static IReadOnlyDictionary<string, Bench> All { get; } = new SortedDictionary<string, Bench>(
        StringComparer.Ordinal)
    {
        ["bandwidth"] = new("how closely the engine follows its upload and download limits", $"""
              --seconds N       measured at each limit (15)
            {Folder}
            {Json}
            """, BandwidthBench.Run),
        ["copies"] = new("from `add` to three copies, compared with three libtorrent clients; needs root", $"""
              --bytes SIZE      model size; the folder needs three times as much (6000000000)
              --mbit N          speed of every link in each direction, in Mbit/s; 0 is unlimited (0)
              --rounds N        rounds per program (1)
              --cut SECONDS     fails if a round takes longer (1800)
            {Folder}
            {Json}
            """, CopiesBench.Run),
        ["curators"] = new("several curators that follow one lab on equal lines, compared with one", $"""
              --curators N      curators of the shared network (4)
              --models N        repositories of the lab, in three sizes (100)
              --bytes SIZE      their total size; the folder needs four times as much (400000000)
              --large 1         gives half of the bytes to one repository in twenty
              --mbit N          speed of each curator's line, in Mbit/s (2)
              --pace NAME       timers of the networks: real or drill (real)
              --rounds N        shared networks, one after another, while the single curator runs (3)
              --cut SECONDS     fails if a network takes longer (3600)
            {Folder}
            {Json}
            """, CuratorsBench.Run),
        ["dht"] = new("the cost of announcing in a DHT of realistic size, compared with libtorrent; needs root", $"""
              --only LIST       holders to run (all). WeightSwarm: small, large, dual (large, with IPv6) and unlimited
                                (large, without `limits.dht`); libtorrent: stock-small and stock-large
              --skip LIST       holders to leave out
              --small N         models of a small holder (100)
              --large N         models of a large holder (2000)
              --warmup SECONDS  duration of the first phase, from the holders' start (1500)
              --seconds N       duration of the steady state after it (1500)
              --searches N      searches in the steady state for each holder, kind of key and IP version (300)
            {Folder}
            {Json}
            """, DhtBench.Run),
        ["download"] = new("`add ORG/MODEL` of files that exceed the page cache, compared with aria2", $"""
              --bytes SIZE      model size; the folder needs four times as much (512M)
              --shards N        weight files, of at most 1G each (1)
              --mbit N          speed of the mock hub, in Mbit/s (100)
              --latency MS      delay of each of its responses (50)
              --cache SIZE      the part of a growing file that stays in the page cache (128M)
              --folder DIR      folder on the disk to measure, which must be otherwise idle (the temporary folder)
            {Json}
            """, DownloadBench.Run),
        ["engine"] = new("engine settings compared with the daemon's defaults, over loopback", $"""
              --settings LIST   such as a=1,b=2+c=3: commas separate trials, + combines settings (a built-in list)
              --bytes SIZE      size of the transferred model (1G)
              --rounds N        rounds per trial (3)
              --source DIR      folder to send from (the temporary folder)
              --target DIR      folder to download to (the temporary folder)
              --markdown FILE   also writes the table to FILE
            {Json}
            """, EngineBench.Run),
        ["crowd"] = new("five hf downloads through a gateway, from a fast home and a slow one; needs root", $"""
              --bytes SIZE      size of each visitor's file, in pieces of 8 MiB (24M)
              --mbit N          the fast home's uplink in Mbit/s (10)
            {Folder}
            {Json}
            """, CrowdBench.Run),
        ["finding"] = new("`restore --anywhere`, compared with a magnet link; needs root", $"""
              --rounds N        restores of each kind (3)
            {Folder}
            """, FindingBench.Run),
        ["flood"] = new("the cost of hostile peers to a daemon and to the peers that gossip through it", $"""
              --peers N         number of attackers, on loopback (50)
              --rate SIZE       maximum bytes per second from each (10000000)
              --seconds N       duration of the quiet and the flooded phase (20)
              --kind KIND       garbage to send: {string.Join(", ", Enum.GetNames<Garbage>())}
                                (all)
              --beside 1        attacks a second daemon on this machine, to show the cost of the load alone
            {Folder}
            {Json}
            """, FloodBench.Run),
        ["follow"] = new("a followed lab's backfill, compared with `hf download`, and idle rounds; needs root", $"""
              --models N        repositories to download; one in twenty is large (200)
              --bytes SIZE      their total size; the folder needs three times as much (2G)
              --mbit N          speed of the mock hub, in Mbit/s (200)
              --latency MS      delay of each of its responses (20)
              --jobs N          hf processes at once; hf is in out/clients or CLIENTS_UNDER_TEST (4)
              --rules N         rules in an idle round (50)
              --listed N        repositories in an idle round, including the downloaded ones (2000)
              --cut SECONDS     fails if the backfill takes longer (600)
            {Folder}
            {Json}
            """, FollowBench.Run),
        ["followers"] = new("the different models that simulated lone followers keep, compared with one order", $"""
              --followers N     followers, each in its own network (100)
              --budget SIZE     budget of each (1000000000000)
              --models N        repositories of the generated lab (2200)
              --list FILE       uses these repositories instead: one line each, with its bytes and its likes
              --rounds N        rounds, each with other networks and another generated lab (5)
            {Json}
            """, FollowersBench.Run),
        ["gateway"] = new("the public gateway's speed and memory, and a repair beside outsiders; needs root", $"""
              --bytes SIZE      size of each of four models (256M)
              --mbit N          speed of every link in each direction, in Mbit/s (50)
              --rounds N        rounds of the download and of the restore (3)
            {Folder}
            {Json}
            """, GatewayBench.Run),
        ["idle"] = new("CPU, memory, traffic and writes of three idle nodes, compared with Syncthing; needs root", $"""
              --files N         files of 64 KiB that every node stores (1000)
              --models N        models that they are divided into (10)
              --commits N       earlier commits of each model, which Syncthing does not get (0)
              --rest SECONDS    wait between the last copy and the measurement (2400)
              --seconds N       duration of the measurement (3600)
              --cut SECONDS     fails if starting takes longer (1800)
            {Folder}
            {Json}
            """, IdleBench.Run),
        ["ingest"] = new("hashing a model: ours, libtorrent, and sha256sum as the processor's limit", $"""
              --size SIZE       model size (2G)
              --rounds N        rounds per program (5)
              --piece SIZE      piece length (as `add` chooses it)
            {Folder}
            {Json}
            """, IngestBench.Run),
        ["lines"] = new("a restore over lines with delay and loss, compared with TCP and libtorrent; needs root", $"""
              --only LIST       layouts to run (one,three,relay). Two more compare a restore and a repair from a fast,
                                a slow, a capped and a relayed holder with the best of them alone: in `mixed` the best
                                is direct, and in `hidden` it is the relayed one
              --bytes SIZE      model size; in `three`, per holder (24M)
              --mbit N          speed of every uplink, in Mbit/s (20)
              --rtt MS          round trip between any two sites (80)
              --loss PERCENT    packets lost at random, in each direction (0.5)
              --tcp NAME        TCP congestion control (cubic)
              --rounds N        rounds per program (1)
            {Folder}
            {Json}
            """, LinesBench.Run),
        ["loading"] = new("loading a file through the local endpoint, compared with openssl hashing it", $"""
              --bytes SIZE      file size (1G)
              --rounds N        rounds per server (5)
            {Folder}
            {Json}
            """, LoadingBench.Run),
        ["models"] = new("2,000 models served from their owner's folders: adding, startup, idle CPU, memory", $"""
              --models N        models in the catalogue (2000)
              --seconds N       duration of the idle measurement (60)
            {Folder}
            {Json}
            """, ModelsBench.Run),
        ["newcomer"] = new("from `setup` until a new volunteer holds a network's small models; needs root", $"""
              --models N        models of 128 KiB, each with a target of five copies (20)
              --holders N       nodes that hold them already, 1 to 4 (3)
              --days N          time since the models were added (3)
              --cut SECONDS     fails if copying takes longer (900)
            {Folder}
            {Json}
            """, NewcomerBench.Run),
        ["origin"] = new("each way to get a model from a distant hub, compared with aria2; needs root", $"""
              --only LIST       rows to run (all): restore, copy and endpoint, while one other home holds the model;
                                and homes, from the start of `add` until five homes hold it
              --bytes SIZE      model size; the folder needs seven times as much (800M)
              --shards N        weight files (4)
              --latency MS      round trip to the hub and its CDN (100)
              --each N          speed of each connection to them, in MB/s (10)
              --up N            speed of every home's uplink, in Mbit/s; 0 is unlimited (20)
              --down N          speed of the five homes' downlinks, in Mbit/s; the other rows have no limit (200)
              --cut SECONDS     fails if copying takes longer (900)
            {Folder}
            {Json}
            """, OriginBench.Run),
        ["outage"] = new("real daemons with default timers recover after a third of them are killed; needs root", $"""
              --nodes N         number of daemons, 9 to 200 (30)
              --models N        number of models, of 1, 4, 16 and 48 parts in turn (20)
              --seed N          chooses the daemons that are killed (1)
              --cut SECONDS     fails if a phase takes longer (3600)
            {Folder}
            {Json}
            """, OutageBench.Run),
        ["planner"] = new("the cost of planning", """
              takes the options of BenchmarkDotNet, such as --list flat and --filter '*Candidate*' (all)
            """, RunPlanner),
        ["relay"] = new("a restore through a relay, compared with a direct one; needs root", $"""
              --bytes SIZE      size of the restored model (512M)
              --mbit N          speed of every link in each direction, in Mbit/s (100)
              --rounds N        rounds per path (3)
            {Folder}
            {Json}
            """, RelayBench.Run),
        ["restore"] = new("the disk work of restores, `export --copy` and `add`, compared with cp; needs root", $"""
              --bytes SIZE      model size, at most 4G; the folder needs five times as much (2G)
              --shards N        number of weight files; for small files, try --bytes 8M --shards 2000 (4)
              --slice SIZE      size of the network's parts, as for `network create` (1GiB)
              --cache SIZE      the part of the target that stays in the page cache (128M)
              --rounds N        rounds per program (5)
            {Folder}
            {Json}
            """, RestoreBench.Run),
        ["seeding"] = new("seeding from a cold hard disk, compared with plainly reading the same file", $"""
              --bytes SIZE      size of the transferred model (128M)
              --rounds N        rounds per read method (3)
              --times N         slowdown relative to a hard disk, so that the processor is not the limit (5)
              --also LIST       extra trials with these settings on all peers, such as a=1,b=2+c=3
              --source DIR      folder that backs the simulated disk (the temporary folder)
              --target DIR      folder the peers download to (the temporary folder)
            {Json}
            """, SeedingBench.Run),
        ["site"] = new("`restore --from URL`, compared with a libtorrent client; needs root", $"""
              --bytes SIZE      model size; the folder needs twice as much (4G)
              --mbit N          speed of every link in each direction, in Mbit/s; 0 is unlimited (1000)
              --rounds N        rounds per program (3)
            {Folder}
            {Json}
            """, SiteBench.Run),
        ["speed"] = new("transfers over loopback: ours, libtorrent's Python client, aria2, Transmission", $"""
              --bytes SIZE      size of the transferred model (4G)
              --rounds N        rounds per client (3)
              --state LIST      page cache state: warm, cold, or warm,cold (warm)
              --cut SECONDS     stops a transfer after this time and uses its rate so far (100)
              --also SETTINGS   a fifth client: ours, with engine settings such as aio_threads=4
              --source DIR      folder to send from (the temporary folder)
              --target DIR      folder to download to (the temporary folder)
            {Json}
            """, SpeedBench.Run),
        ["spread"] = new("a model goes from one home to several, compared with libtorrent; needs root", $"""
              --bytes SIZE      model size; the folder needs twice as much for each home (4G)
              --parts N         approximate number of its parts (4)
              --receivers N     homes that copy it (3)
              --mbit N          speed of every uplink, in Mbit/s (120)
              --nat 1           puts the receivers behind routers without forwarded ports
              --cut SECONDS     fails if copying takes longer (1800)
            {Folder}
            {Json}
            """, SpreadBench.Run),
        ["terabytes"] = new("a donation of terabytes or of thousands of models, compared with libtorrent", $"""
              --only LIST       stages to run: sizes, parts, models, network, drain (all)
              --small TB        sizes: the node's first size, in sparse files (2)
              --large TB        sizes: its second size, at which it also fetches and seeds (20)
              --ask SECONDS     sizes: time for a peer to get one piece of every model (120)
              --file SIZE       sizes, parts: size of three files; one part of each is fetched (43000000000)
              --part SIZE       sizes, parts: size of that part; the folder needs 12 times as much (1G)
              --models N        models: number of small models (2000)
              --seconds N       models: duration of the idle measurement (60)
              --catalogue N     network, drain: models on three connected nodes, beside a tenth of that (10000)
              --pace NAME       network, drain: real, with which a drain waits about an hour, or drill (real)
              --rest SECONDS    wait before memory at rest is read (45)
              --cut SECONDS     fails if a start or a fetch takes longer (1800)
            {Folder}
            {Json}
            """, TerabytesBench.Run),
    };

    private static int RunPlanner(string[] arguments)
    {
        BenchmarkSwitcher.FromAssembly(typeof(Bench).Assembly)
            .Run(arguments.Length == 0 ? ["--filter", "*"] : arguments);
        return 0;
    }
}
