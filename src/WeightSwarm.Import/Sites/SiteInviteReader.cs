using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Sites;

/// <summary>The invite that a site lists, and the further addresses to try, as for <c>network join --at</c>.</summary>
public sealed record SiteInvite(NetworkInvite Invite, IReadOnlyList<string> At);

/// <summary>Turns a site's link into the invite in its signed catalogue.</summary>
public sealed class SiteInviteReader(DaemonOptions options, Clock clock)
{
    /// <summary>Reads the invite of the site at <paramref name="link"/>, which must end with its key.</summary>
    /// <exception cref="CommandException">
    /// The link has no key, or the site is unreachable, fails verification or lists no invite.
    /// </exception>
    public async Task<SiteInvite> ReadAsync(string link, CancellationToken cancellation)
    {
        var site = SiteAddress.Parse(link);
        // Without the key, anyone who can change the site or its traffic could choose what this node stores.
        if (site.Key is null)
            throw new CommandException(
                ErrorCode.BadInvite,
                $"the link {site} has no key, so the site cannot be verified; copy the whole link, which ends with " +
                "#key= and 52 characters, from the site's first page or from its publisher");

        using var client = new RestrictedHttpClient(SiteConnector.Create(site.Root, options));
        var catalogue = await new SiteReader(client, site, clock.Time).ReadCatalogueAsync(cancellation);
        if (catalogue.Invite is not { } invite)
            throw new CommandException(
                ErrorCode.BadInvite,
                $"the site {site.Root.AbsoluteUri} lists no invite; ask its publisher for one, or to publish the " +
                "site again with --invite. To keep copies of its models in a network of your own, run " +
                $"`weightswarm setup`, then `weightswarm follow {ShellQuoting.Quote($"{site}")}`");
        return new SiteInvite(invite, catalogue.InviteAt is { } at ? [$"{at}"] : []);
    }
}
