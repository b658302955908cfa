namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// What a daemon sees of a container, without an engine: a mount namespace with two volumes, the image's variable, and
/// a user who has no account. Each start gets a new namespace, as a recreated container does. Requires root.
/// </summary>
internal sealed class SimulatedContainer : IAsyncDisposable
{
    public const string User = "4321:4322";

    // /tmp may be a tmpfs, which does not count as a persistent volume.
    private readonly string _folder = $"/var/tmp/wsw-{Path.GetRandomFileName()}";
    private DaemonProcess? _node;

    /// <summary>Creates volumes that belong to root and that every user may write to, as the image's do.</summary>
    public SimulatedContainer()
    {
        (State, Data) = (CreateFolder("state"), CreateFolder("data"));
        Volumes = new() { [State] = State, [Data] = Data };
        Directory.CreateDirectory(At("program"));
    }

    public string State { get; }

    public string Data { get; }

    /// <summary>The host's folder for each mount point.</summary>
    public Dictionary<string, string> Volumes { get; }

    public Dictionary<string, string> Variables { get; } = new() { ["WEIGHTSWARM_CONTAINER"] = "1" };

    public DaemonProcess Node => _node!;

    private string Program => At("program", Path.GetFileName(ProgramUnderTest.Path));

    private string[] Wrapper =>
    [
        "unshare", "--mount", "sh", "-ec",
        "while [ \"$1\" != -- ]; do mount --bind \"$1\" \"$2\"; shift 2; done; shift; exec \"$@\"", "sh",
        Path.GetDirectoryName(ProgramUnderTest.Path)!, At("program"),
        .. Volumes.SelectMany(volume => new[] { volume.Value, volume.Key }), "--",
        "setpriv", "--reuid=4321", "--regid=4322", "--clear-groups",
        "env", "--chdir=/", "--unset=WEIGHTSWARM_CONFIG", "HOME=/", $"WEIGHTSWARM_STATE={State}",
        .. Variables.Select(variable => $"{variable.Key}={variable.Value}"),
    ];

    public string At(params string[] names) => Path.Combine([_folder, .. names]);

    /// <summary>Creates a folder with mode 1777.</summary>
    public string CreateFolder(params string[] names)
    {
        File.SetUnixFileMode(Directory.CreateDirectory(At(names)).FullName, (UnixFileMode)0b1_111_111_111);
        return At(names);
    }

    /// <summary>Starts the daemon with the current volumes and variables, after stopping a running one.</summary>
    public async Task StartAsync()
    {
        var start = new DaemonStart { Wrapper = Wrapper, Program = Program };
        if (_node is { IsRunning: true }) await _node.TerminateAsync(TimeSpan.FromSeconds(60));
        if (_node is null) _node = await DaemonProcess.StartAsync(State, start);
        else await _node.RestartAsync(start with { GossipPort = _node.GossipPort, TorrentPort = _node.TorrentPort });
    }

    /// <summary>Runs a command in the container with --json.</summary>
    public Task<RunResult> ExecAsync(params string[] command) =>
        RunResult.RunAsync(Wrapper[0], [.. Wrapper[1..], Program, "--json", .. command]);

    /// <summary>Runs a command with --json as another user, who is in one group.</summary>
    public Task<RunResult> ExecAsAsync(int user, int group, params string[] command) => RunResult.RunAsync(
        Wrapper[0],
        [
            .. Wrapper[1..].Select(word => word switch
            {
                "--reuid=4321" => $"--reuid={user}",
                "--regid=4322" => $"--regid={group}",
                _ => word,
            }),
            Program, "--json", .. command,
        ]);

    /// <summary>Runs a daemon that is expected to fail at startup.</summary>
    public Task<RunResult> FailToStartAsync() => ExecAsync(
        "daemon", "--listen", "127.0.0.1", "--gossip-port", "0", "--torrent-port", "0", "--http-port", "0", "--log",
        "none");

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_node is not null) await _node.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
