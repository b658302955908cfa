using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>Finds model folders, given a donated folder or a path above or inside one. Read-only.</summary>
public sealed class DonatedDiskModelFinder
{
    // Deep enough for home/USER/.local/state/weightswarm/donation on the system disk of a dead machine.
    private const int MaxDepth = 6;

    private readonly List<(Hash256 Id, string Folder)> _found = [];
    private readonly List<string> _unreadable = [];
    private bool _hasDonation;

    /// <summary>Groups the disks' model folders by model. Warns of and skips disks with no donated folder.</summary>
    /// <exception cref="CommandException">A path is not a folder, or no donated folder is readable.</exception>
    public static IReadOnlyList<RecoverableModel> FindModels(
        IReadOnlyList<string> disks, Action<string> warn, CancellationToken cancellation)
    {
        List<(Hash256 Id, string Folder)> found = [];
        List<CommandException> problems = [];
        foreach (var disk in disks)
        {
            var search = new DonatedDiskModelFinder();
            search.Run(Resolve(disk), cancellation);
            found.AddRange(search._found);
            if (search._found.Count == 0 && (!search._hasDonation || search._unreadable.Count > 0))
                problems.Add(search.ExplainEmpty(disk));
            else if (search._unreadable.Count > 0) warn(search.DescribeUnreadable());
        }
        if (problems.Count == disks.Count) throw problems[0];
        foreach (var problem in problems) warn(problem.Message);
        var models = found.Distinct().GroupBy(f => f.Id, f => f.Folder)
            .Select(g => new RecoverableModel(g.Key, [.. g])).ToList();
        // Read now, because a restore under sudo goes on with the caller's rights.
        foreach (var model in models) _ = model.Entries;
        return models;
    }

    private static string Resolve(string disk) => LinuxFileSyscalls.Stat(disk, followLinks: true, out var error) switch
    {
        { Kind: FileKind.Folder } => SymlinkPathResolver.Resolve(disk),
        not null => throw new CommandException(
            ErrorCode.NotAFolder,
            $"{disk} is not a folder; mount the disk, and specify its mount point or the donated folder"),
        null when error == LinuxFileSyscalls.NotFound => throw new CommandException(
            ErrorCode.NoSuchPath, $"there is no folder {disk}; check the path, or mount the disk"),
        null => throw new CommandException(
            ErrorCode.Unreadable, $"{disk} cannot be read: {LinuxFileSyscalls.Describe(error)}; try with sudo"),
    };

    private void Run(string disk, CancellationToken cancellation)
    {
        Visit(disk, 0, cancellation);
        for (var at = disk; at is not null && _found.Count == 0 && !_hasDonation; at = Path.GetDirectoryName(at))
            AddModel(at, trustName: true);
    }

    private void Visit(string folder, int depth, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var parent = Path.GetFileName(Path.GetDirectoryName(folder));
        if (AddModel(folder, trustName: depth == 1 || parent == "models")) return;
        var isDonation = File.Exists(DonationMarkerFile.GetPath(folder));
        _hasDonation |= isDonation;
        foreach (var child in ListFolders(folder))
            if (isDonation ? child == DonationStructure.GetModelsFolder(folder) : depth < MaxDepth)
                Visit(child, isDonation ? MaxDepth - 1 : depth + 1, cancellation);
    }

    // Other programs name folders by hash too, so the name alone counts only where a model is expected.
    private bool AddModel(string folder, bool trustName)
    {
        var id = trustName && Hash256.TryParseHex(Path.GetFileName(folder), out var named)
            ? named : RecoverableModel.ReadEntries(folder).FirstOrDefault()?.ModelId;
        if (id is not null) _found.Add((id.Value, folder));
        return id is not null;
    }

    private List<string> ListFolders(string folder)
    {
        try
        {
            return
            [
                .. new DirectoryInfo(folder).EnumerateDirectories()
                    .Where(child => child.LinkTarget is null && child.Name != "lost+found")
                    .Select(child => child.FullName).Except(["/proc", "/sys"]).Order(StringComparer.Ordinal),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _unreadable.Add(folder);
            return [];
        }
    }

    private CommandException ExplainEmpty(string disk) => _unreadable.Count > 0
        ? new CommandException(ErrorCode.Unreadable, DescribeUnreadable())
        : new CommandException(
            ErrorCode.NoSuchDonation,
            $"no donated folder was found in {disk} or {MaxDepth} levels below it; check that the disk is mounted, " +
            "or specify the folder that contains models/");

    private string DescribeUnreadable() =>
        $"{SentenceFormatter.JoinFirst(_unreadable, 1)} cannot be read; try with sudo";
}
