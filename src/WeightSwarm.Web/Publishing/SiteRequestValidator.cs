using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Publishing;

/// <summary>Checks the options of <c>publish</c>, and whether the caller may have the daemon write there.</summary>
internal sealed class SiteRequestValidator(StateFolder state)
{
    private const int WriteAndSearch = 3;

    /// <summary>Returns the request with the folder's real path, and with its addresses in normal form.</summary>
    /// <exception cref="CommandException">An option is invalid, or the folder must not be used.</exception>
    public PublishRequest Validate(PublishRequest request, UnixUser caller)
    {
        var valid = request.Clone();
        if (request.Url.Length > 0)
            valid.Url = OriginUrl.Parse(SiteAddress.Parse(request.Url).Root.AbsoluteUri, out var fault)?.ToString()
                ?? throw new CommandException(ErrorCode.Usage, $"--url {fault}");
        if (valid.Seeders.Count > SiteCatalogueCodec.MaxSeeders)
            throw new CommandException(ErrorCode.Usage, $"give --seeder at most {SiteCatalogueCodec.MaxSeeders} times");
        for (var i = 0; i < valid.Seeders.Count; i++)
            valid.Seeders[i] = HostAndPort.Parse(valid.Seeders[i])?.ToString() ?? throw new CommandException(
                ErrorCode.Usage, $"--seeder '{valid.Seeders[i]}' is not HOST:PORT; give a node's BitTorrent address");
        if (valid.Gateways.Count > SiteCatalogueCodec.MaxGateways)
            throw new CommandException(
                ErrorCode.Usage, $"give --gateway at most {SiteCatalogueCodec.MaxGateways} times");
        foreach (var gateway in valid.Gateways.Where(gateway => gateway.Length > 0))
            if (GatewayUrl.Parse(gateway, out var error) is null)
                throw new CommandException(
                    ErrorCode.BadUrl,
                    $"--gateway '{UrlPasswordRedactor.Mask(gateway)}' {error}; give the address at which visitors " +
                    "reach the gateway, such as https://files.example.org");
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(request.Folder));
        var writable = ServiceSandbox.ResolveServiceFolder(path);
        if (request.Keep && ServiceSandbox.Detect().ExplainWritableUntilRestart(path) is { } notGranted)
            throw new CommandException(ErrorCode.NotWritable, notGranted);
        valid.Folder = Resolve(writable, caller);
        if (writable != path && valid.Url.Length > 0) valid.Url = AddSubfolder(valid.Url, writable);
        return valid;
    }

    /// <summary>Turns the URL of a folder into that of the service's subfolder, unless it already is.</summary>
    internal static string AddSubfolder(string url, string subfolder)
    {
        var (name, parent) = (Path.GetFileName(subfolder), Path.GetFileName(Path.GetDirectoryName(subfolder)));
        var end = parent == name ? $"/{name}/{name}/" : $"/{name}/";
        return new Uri(url).AbsolutePath.EndsWith(end, StringComparison.Ordinal) ? url : $"{url}{name}/";
    }

    private string Resolve(string path, UnixUser caller)
    {
        if (ServiceSandbox.Detect().ExplainNotWritable(path) is { } denied) throw new CommandException(
            ErrorCode.NotWritable, denied);
        var (nearest, daemon) = (SymlinkPathResolver.FindNearestExisting(path), FileOwner.CurrentUserId);
        if (!Directory.Exists(nearest))
            throw new CommandException(
                ErrorCode.NotAFolder, $"'{nearest}' is not a folder; specify a folder for the site");
        var existing = SymlinkPathResolver.Resolve(nearest);
        var real = Path.GetFullPath(Path.GetRelativePath(nearest, path), existing);
        if (SymlinkPathResolver.ListParents(nearest).Prepend(nearest).Any(IsOtherUsersLink))
            throw Refuse("leads through another user's symbolic link");
        var own = SymlinkPathResolver.Resolve(state.FolderPath);
        if (Paths.IsWithin(own, real) || Paths.IsWithin(real, own) || File.Exists(DonationMarkerFile.GetPath(real)))
            throw Refuse("overlaps the state folder or is a donated folder, which a web server must not expose");
        if (Posix.GetWriteError(existing) is { } error)
            throw new CommandException(
                ErrorCode.NotWritable, $"cannot write to '{existing}' ({error}); choose another folder");

        // Users of the control socket administer the service's own folders, but do not get its rights elsewhere.
        return caller.Id == daemon || (daemon != 0 && FileOwner.GetUserId(existing) == daemon)
            || (caller.HasPermission(existing, WriteAndSearch)
                && SymlinkPathResolver.ListParents(existing).All(caller.CanSearch))
            ? real : throw Refuse("is not writable by your user");

        bool IsOtherUsersLink(string at) => FileMetadata.Read(at) is { Kind: FileKind.Link }
            && FileOwner.GetUserId(at) is var owner and not 0 && owner != daemon;

        CommandException Refuse(string reason) =>
            new(ErrorCode.UnsafeFolder, $"'{path}' {reason}; publish to another folder");
    }
}
