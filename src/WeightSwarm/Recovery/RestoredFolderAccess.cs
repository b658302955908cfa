using WeightSwarm.Cli.Service;
using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Recovery;

/// <summary>Gives a newly installed system service the access that it had on the lost system.</summary>
internal sealed class RestoredFolderAccess(CliSession session, ServiceInstaller service, Action<string> warn)
{
    private const uint FirstPersonId = 1000; // UID_MIN in login.defs(5)

    private readonly HostMachine _machine = session.Machine;
    private readonly ServiceFolderAccess _folders = new(session.Machine, _ => { }, session.Cancellation);
    private readonly HashSet<uint> _formerIds = [];

    /// <summary>Opens a donated folder to the service. Returns false, with a warning, if its owner must act.</summary>
    public async Task<bool> GrantAsync(SurvivingDonation folder, long quota)
    {
        if (Paths.IsWithin(folder.Path, StateFolder.SystemPath)) return true;
        // The daemon wrote the marker, so its owner is the service's former account, unless it is a person's.
        var writer = FileOwner.GetUserId(DonationMarkerFile.GetPath(folder.Path));
        if (writer is > 0 and < FirstPersonId) _formerIds.Add(writer);
        var problem = await TryGrantWriteAsync(folder.Path);
        var donate = SurvivingDisks.FormatDonate(quota, folder.Path);
        if (problem is not null) warn($"{folder.Path} is not used yet: {problem}. Then run `{donate}`");
        return problem is null;
    }

    /// <summary>Opens the site's folder and the owner's shared folders. Call it after the donated folders.</summary>
    public async Task GrantOthersAsync(NodeBackup backup)
    {
        var site = backup.SiteFolder;
        if (site.Length > 0 && !Paths.IsWithin(site, StateFolder.SystemPath)
            && await TryGrantWriteAsync(site) is { } problem)
            warn($"the site in {site} is not kept current: {problem}");
        foreach (var folder in backup.OwnFolders.Where(Directory.Exists))
            try
            {
                await service.GrantAsync([], [_folders.ChooseVisible(folder)]);
            }
            catch (CommandException e)
            {
                warn(e.Message);
            }
    }

    /// <summary>Returns null on success, or else the problem with its remedy.</summary>
    private async Task<string?> TryGrantWriteAsync(string path)
    {
        try
        {
            await ReclaimAsync(path);
            var grant = await _folders.ChooseAsync(path);
            var quoted = ShellQuoting.Quote(path);
            var install = $"sudo weightswarm service install --folder {quoted}";
            if (grant.Path != _machine.FindRealPath(path))
                return $"it is another user's; run `sudo chown -R {ServiceInstaller.User}: {quoted} && {install}`";
            // Remounting a whole disk for the service needs the owner's consent.
            if (grant.Volume is { IsWritable: false }) return $"run `{install}`, which remounts its disk";
            await service.GrantAsync([grant], []);
            return null;
        }
        catch (CommandException e)
        {
            return e.Message;
        }
    }

    /// <summary>Transfers the files of the service's former user id, which differs between systems.</summary>
    private async Task ReclaimAsync(string path)
    {
        if (!Directory.Exists(path) || ServicePathRules.GetWriteRejection(path) is not null) return;
        var owner = FileOwner.GetUserId(path);
        if (!_formerIds.Contains(owner) || owner == _machine.FindUser(ServiceInstaller.User)?.Id) return;
        // A failure shows when the folder is chosen, which checks its owner.
        await _machine.Run(
            "chown", ["--recursive", "--no-dereference", $"--from={owner}", $"{ServiceInstaller.User}:", path],
            session.Cancellation);
    }
}
