using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Cli;

/// <summary>A machine rooted in a temporary folder, which records programs instead of running them.</summary>
internal sealed class FakeMachine : IDisposable
{
    public FakeMachine(bool hasSystemd = true, bool isRoot = true, string? programFolder = null)
    {
        Root = Directory.CreateTempSubdirectory("weightswarm-machine-").FullName;
        if (hasSystemd) Directory.CreateDirectory(Root + "/run/systemd/system");
        var program = programFolder ?? CreateProgramFolder();
        Machine = CreateEmpty() with
        {
            Root = Root,
            IsRoot = isRoot,
            ProgramFolder = program,
            Run = RunAsync,
            CreateFolder = (path, user) => Runs.Add($"create for {user}: {path[Root.Length..]}"),
            FindMount = _ => Mount,
            GetOwner = path => Owners.GetValueOrDefault(path[Root.Length..], "root"),
            ServiceCanAccess = (_, _) => true,
        };
    }

    public string Root { get; }

    public HostMachine Machine { get; init; }

    /// <summary>The command line of every program run, and a line for every folder created.</summary>
    public List<string> Runs { get; } = [];

    /// <summary>Program results by command-line prefix. Programs without an entry succeed.</summary>
    public Dictionary<string, ExternalProgramResult> Results { get; } = [];

    /// <summary>The mount that contains every path.</summary>
    public MountEntry Mount { get; set; } = new("/", "/", "ext4");

    /// <summary>The owners of the folders that do not belong to root.</summary>
    public Dictionary<string, string> Owners { get; } = [];

    /// <summary>Returns a machine that has no files and cannot run programs.</summary>
    public static HostMachine CreateEmpty() => new()
    {
        Root = "/nonexistent",
        IsRoot = false,
        ProgramFolder = "/usr/lib/weightswarm",
        DotnetFolder = "/usr/share/dotnet",
        Run = (program, _, _) => throw new InvalidOperationException($"'{program}' must not be run in this test"),
    };

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private string CreateProgramFolder()
    {
        var folder = Directory.CreateDirectory(Root + "/built");
        File.WriteAllText(folder.FullName + "/weightswarm", "program");
        File.WriteAllText(folder.FullName + "/libweightswarm_torrent.so", "native");
        File.WriteAllText(folder.FullName + "/libe_sqlite3.so", "native");
        File.WriteAllText(folder.FullName + "/libtorrent-rasterbar.so.2.0", "native");
        return folder.FullName;
    }

    private Task<ExternalProgramResult> RunAsync(
        string program, IReadOnlyList<string> arguments, CancellationToken cancellation)
    {
        var line = $"{program} {string.Join(' ', arguments)}".Replace(Root, "", StringComparison.Ordinal);
        Runs.Add(line);
        var result = Results.FirstOrDefault(pair => line.StartsWith(pair.Key, StringComparison.Ordinal)).Value;
        return Task.FromResult(result ?? new ExternalProgramResult(0, ""));
    }
}
