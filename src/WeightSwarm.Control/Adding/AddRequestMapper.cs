using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>Converts the control API's <see cref="AddRequest"/> to the request for its source.</summary>
public static class AddRequestMapper
{
    /// <summary>Converts a request that has a <c>FromHub</c> source.</summary>
    public static HubAddRequest ToHubRequest(AddRequest request)
    {
        var source = request.FromHub;
        // A clone URL may contain a token. It is never used, and must not reach a stored job.
        return new HubAddRequest(UrlPasswordRedactor.Mask(source.Model), ToOptions(request))
        {
            Hub = source.Hub,
            Endpoint = source.Endpoint,
            Files = source.Files,
            Token = source.Token,
            SkipsGated = source.SkipGated,
            Proxy = source.Proxy is { } proxy
                ? new ProxyEnvironmentVariables(proxy.Https, proxy.Http, proxy.NoProxy)
                : ProxyEnvironmentVariables.None,
        };
    }

    /// <summary>Converts a request for a folder or file.</summary>
    public static AddModelRequest ToPathRequest(AddRequest request) => new(request.Path, ToOptions(request))
    {
        Origin = request.Origin,
        IsNameUnconfirmed = request.NameUnconfirmed,
        IsUnnamed = request.Unnamed,
        Hub = request.Hub,
    };

    /// <summary>Creates the request that adds all files of a dependency, under its name as written.</summary>
    public static AddRequest CreateNeededRequest(string reference, HubSource hub, uint copies)
    {
        var source = new HubSource(hub) { Model = reference };
        source.Files.Clear();
        return new AddRequest { Path = reference, FromHub = source, Copies = copies };
    }

    /// <summary>Whether the request names files on this machine, and no download.</summary>
    internal static bool IsLocal(AddRequest request) =>
        request is { FromHub: null, FromTorrent: null, FromAnywhere: null };

    // The problem that a rule reports tells the curator to accept a new owner with a plain `add`.
    internal static HubAddRequest ToHubRequest(AddRequest request, FollowStore rules) =>
        ToHubRequest(request) with { ReportedOwners = rules.ListNewOwners() };

    /// <exception cref="CommandException">The path is relative, or the service's sandbox hides it.</exception>
    internal static AddModelRequest ToPathRequest(AddRequest request, UnixUser caller)
    {
        if (!Path.IsPathRooted(request.Path))
            throw new CommandException(ErrorCode.BadPath, $"{request.Path} is not an absolute path");
        if (ServiceSandbox.Detect().ExplainNotReadable(request.Path) is { } reason)
            throw new CommandException(ErrorCode.Unreadable, reason);
        return ToPathRequest(request) with { Caller = caller };
    }

    internal static NameQuery ToQuery(AnywhereSource source) =>
        NameQuery.ParseCommit(source.Model, FilePatterns.Parse(source.Files));

    internal static AddOptions ToOptions(AddRequest request) => new()
    {
        Name = request.Name,
        Licence = request.Licence,
        Revision = request.Revision,
        Copies = (int)request.Copies,
        Force = request.Force,
        Include = request.Include,
        Exclude = request.Exclude,
    };
}
