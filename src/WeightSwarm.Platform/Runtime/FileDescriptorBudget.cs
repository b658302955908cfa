using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;

namespace WeightSwarm.Platform.Runtime;

/// <summary>The maximum numbers of open files and peer connections for one torrent engine.</summary>
public readonly record struct TorrentEngineFileLimits(int Files, int Connections);

/// <summary>
/// Divides the open-file limit among everything that can hold many file descriptors. The shares add up to at most the
/// limit, provided that it is at least <see cref="MinLimit"/>, so that no flood of one kind starves the others.
/// </summary>
/// <param name="Limit">The number of descriptors that the process may hold.</param>
/// <param name="RuntimeDescriptors">The number that the .NET runtime needs for its assemblies.</param>
public sealed record FileDescriptorBudget(int Limit, int RuntimeDescriptors = 0)
{
    /// <summary>
    /// File descriptors that are set aside whatever the open-file limit is: for an idle daemon (28), outbound gossip
    /// streams (28), the hashing pipeline (8), listening sockets (12), and files that are open only briefly (18).
    /// </summary>
    internal const int Reserved = 94;

    /// <summary>File descriptors used by a temporary BitTorrent engine with no open files or connections.</summary>
    internal const int PerIdleEngine = 6;

    /// <summary>The number of temporary BitTorrent engines for download jobs that the budget allows for.</summary>
    public const int DownloadEngines = 2;

    private const int MinShared = 144;

    // The runtime keeps two descriptors for each assembly, and loads about a hundred.
    private const int AssemblyDescriptors = 224;

    // Only the runtime's host sets this property; a native build has no assemblies.
    private static readonly Lazy<FileDescriptorBudget> _current = new(() => new FileDescriptorBudget(
        RaiseLimit(), AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") is null ? 0 : AssemblyDescriptors));

    /// <summary>This process's budget. Its first use raises the soft open-file limit to the hard limit.</summary>
    public static FileDescriptorBudget Current => _current.Value;

    /// <summary>The lowest open-file limit that is enough for the daemon.</summary>
    public int MinLimit => Fixed + MinShared;

    /// <summary>The descriptor limits of the BitTorrent engine that seeds and fetches replicas.</summary>
    public TorrentEngineFileLimits MainEngine => CreateEngineShare(GetShare(12), GetShare(16));

    /// <summary>The descriptor limits of each BitTorrent engine that runs one restore or download job.</summary>
    public TorrentEngineFileLimits TemporaryEngine
    {
        get
        {
            var each = (GetShare(30) - (Restores - 1) * PerIdleEngine) / (Restores + DownloadEngines);
            return CreateEngineShare(each / 3, each - each / 3);
        }
    }

    /// <summary>The number of restores that may download at the same time, 1 to 16.</summary>
    public int Restores => Math.Clamp(Shared / 1000, 1, 16);

    /// <summary>Maximum number of inbound connections on the gossip port.</summary>
    public int GossipConnections => Math.Min(GetShare(11), 512);

    /// <summary>Maximum number of relay tunnels ending here, 2 to 128. Each needs up to two descriptors.</summary>
    public int Tunnels => Math.Min(GetShare(3) / 2, 128);

    /// <summary>Connection limit of the loopback HTTP port. The LAN ports share a second limit of this size.</summary>
    public int HttpConnections => GetShare(6);

    /// <summary>Maximum number of connections to the control socket.</summary>
    public int ControlConnections => GetShare(8);

    /// <summary>Connection limit of the web seed proxy. Each connection needs a second descriptor upstream.</summary>
    public int WebSeedConnections => GetShare(3);

    /// <summary>Maximum number of inotify(7) instances. All of a user's programs share a limit of 128.</summary>
    public int FolderWatchers => Math.Min(GetShare(2), 32);

    /// <summary>
    /// Returns the connection limit of each of the LAN model server, the public gateway and the remote dashboard. Those
    /// that are enabled split one allowance. The dashboard can be turned on at any time.
    /// </summary>
    public int GetLanConnections(DaemonOptions options) =>
        HttpConnections / (1 + (options.LanPort is null ? 0 : 1) + (options.GatewayPort == 0 ? 0 : 1));

    private int Fixed => RuntimeDescriptors + Reserved + (1 + DownloadEngines) * PerIdleEngine;

    private int Shared => Math.Max(Limit - Fixed, MinShared);

    private int GetShare(int percent) => (int)((long)Shared * percent / 100);

    /// <summary>
    /// Raises the soft limit to the hard limit, and returns the soft limit that is then in force. The .NET runtime does
    /// this at startup, but a native build does not.
    /// </summary>
    private static int RaiseLimit()
    {
        const int OpenFiles = 7; // RLIMIT_NOFILE
        const int UsualSoftLimit = 1024;
        if (Libc.GetLimit(OpenFiles, out var limit) != 0) return UsualSoftLimit;
        var isRaised = Libc.SetLimit(OpenFiles, limit with { Soft = limit.Hard }) == 0;
        return (int)Math.Min(isRaised ? limit.Hard : limit.Soft, int.MaxValue);
    }

    private static TorrentEngineFileLimits CreateEngineShare(int files, int connections) => new(
        Math.Min(files, TorrentEngineOptions.DefaultOpenFiles),
        Math.Min(connections, TorrentEngineOptions.DefaultConnections));
}
