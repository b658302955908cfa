using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Publishing;

/// <summary>Words the <c>publish</c> command for a remedy.</summary>
internal static class PublishCommandText
{
    /// <summary>Returns the command that publishes a site again with the same options.</summary>
    public static string Format(PublishRequest site) => $"weightswarm {FormatArguments(site)}";

    public static string FormatArguments(PublishRequest site) => $"publish {ShellQuoting.Quote(site.Folder)}"
        + (site.Url.Length > 0 ? $" --url {ShellQuoting.Quote(site.Url)}" : "")
        + (site.Invite ? " --invite" : "")
        + string.Concat(site.Seeders.Select(seeder => $" --seeder {ShellQuoting.Quote(seeder)}"))
        + string.Concat(
            site.Gateways.Where(url => url.Length > 0).Select(url => $" --gateway {ShellQuoting.Quote(url)}"));
}
