using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Keeps the daemon from publishing its own secrets, or files that the requesting user cannot read. The check applies
/// to the scanned inodes, and hashing rejects any other inode, so replacing a link afterwards cannot bypass it.
/// </summary>
public sealed class FilePublishPermissionCheck(
    StateFolder state, NodeStore store, DonationLedger ledger, LiveSettings settings)
{
    /// <summary>
    /// Throws if a scanned file is one of the daemon's secrets or cannot be read by the requesting user.
    /// <paramref name="caller"/> is null for the daemon's own downloads.
    /// </summary>
    /// <exception cref="CommandException">A file must not be published, or has changed.</exception>
    internal void Check(FolderScanResult scan, UnixUser? caller)
    {
        var stateFolder = ModelLocation.Resolve(state.FolderPath);
        var donations = store.Donations.List().Select(donation => donation.Path).ToList();
        if (caller is null) donations.Add(ledger.StateDownloads.Donation.Path);
        // Compare by inode, to catch hard links and bind mounts.
        var secrets = Directory.EnumerateFiles(stateFolder)
            .Concat([settings.AtStartup.Input.File, settings.AtStartup.Input.SharedFile])
            .Select(FileChangeStamp.Read).OfType<FileChangeStamp>().Select(stamp => (stamp.Device, stamp.Inode))
            .ToHashSet();
        var searchable = new HashSet<string>(StringComparer.Ordinal);
        foreach (var file in scan.Files)
        {
            var real = Posix.RealPath(file.FullPath);
            if (FileChangeStamp.Read(real) is not { } now
                || (now.Device, now.Inode) != (file.Stamp.Device, file.Stamp.Inode))
                throw new CommandException(
                    ErrorCode.Changed,
                    $"'{file.FullPath}' changed while it was being checked; nothing was catalogued: add it again");
            if (file.Bytes == 0) continue;
            if (secrets.Contains((now.Device, now.Inode)) || (Paths.IsWithin(real, stateFolder)
                && !donations.Exists(donation => Paths.IsWithin(real, ModelLocation.Resolve(donation)))))
                throw CreateRejection(
                    ErrorCode.DaemonFile, file, real,
                    "belongs to the daemon's state or configuration, which hold its secrets",
                    "move the file elsewhere if it is part of your model");
            if (caller is not null && caller.Id != FileOwner.CurrentUserId && !MayRead(caller, real, searchable))
                throw CreateRejection(
                    ErrorCode.NotYours, file, real, $"is not readable by user {caller.Id}, who ran the command",
                    "run the command as a user who can read it");
        }
    }

    private static bool MayRead(UnixUser caller, string real, HashSet<string> searchable)
    {
        for (var folder = Path.GetDirectoryName(real); folder is not null && searchable.Add(folder);)
        {
            if (!caller.CanSearch(folder)) return false;
            folder = Path.GetDirectoryName(folder);
        }
        return caller.CanRead(real);
    }

    private static CommandException CreateRejection(
        ErrorCode code, ScannedFile file, string real, string problem, string remedy) =>
        new(code,
            $"'{file.FullPath}'{(real == file.FullPath ? "" : $" points to '{real}', which")} {problem}. Nothing was " +
            $"published: leave it out with --exclude {ShellQuoting.Quote(file.Path)}, or {remedy}");
}
