using System.Net;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Which model is meant, and which hub has it, before anybody is asked.</summary>
/// <param name="Hub">The hub.</param>
/// <param name="Model">ORG/MODEL, or MODEL alone for old repositories; as it was written.</param>
/// <param name="Revision">A branch, a tag or a commit; empty: the main branch.</param>
internal sealed record HubChoice(Hub Hub, string Model, string Revision)
{
    private static readonly string[] _publicHosts = ["huggingface.co", "www.huggingface.co", "hf.co"];
    private static readonly string[] _otherKinds = ["datasets", "spaces", "kernels", "buckets"];

    /// <summary>The file or folder that the model's URL points at; empty: the whole repository.</summary>
    public string Path { get; init; } = "";

    /// <summary>
    /// Whether the user's token is meant for this hub: it is Hugging Face, HF_ENDPOINT or the value of --hub. The host
    /// of a pasted URL is none of these.
    /// </summary>
    public bool IsTrusted { get; init; } = true;

    /// <summary>Reads what was asked for.</summary>
    /// <param name="model">ORG/MODEL[@REVISION], with or without "hf:", or the address of its page.</param>
    /// <param name="given">The hub that the owner named; empty: none.</param>
    /// <param name="endpoint">The hub that the owner's programs use, as HF_ENDPOINT says; may be empty.</param>
    /// <param name="options">A daemon that stays on loopback asks loopback alone.</param>
    /// <param name="ownPort">Of this daemon's own web: no hub for it, whoever says so.</param>
    /// <exception cref="ControlException">It is no model, or no hub that this daemon may ask.</exception>
    public static HubChoice Of(string model, string given, string endpoint, DaemonOptions options, int ownPort)
    {
        var address = ModelAddress.Of(model);
        var parts = address.Name.Split('/');
        if (_otherKinds.Contains(parts[0]))
            throw ControlException.Usage(
                "no-model", $"'{model}' is among a hub's {parts[0]}, and only models are preserved");
        if (parts.Length > 2 || parts.Any(part => !IsPart(part)))
            throw ControlException.Usage("bad-name", $"'{model}' is no model of a hub; write it as ORG/MODEL");
        var hub = given.Length > 0 ? Read(given, "--hub")
            : OfPage(model) ?? OfEndpoint(endpoint, ownPort) ?? Hub.Public;
        if (IsOwn(hub, ownPort))
            throw ControlException.Usage(
                "own-address", $"{hub} is this daemon itself, which has only what was added; name another with --hub");
        if (options.StaysOnLoopback && !IsLoopback(hub))
            throw new ControlException(
                ControlExit.Refused, "stays-on-loopback",
                $"this daemon listens on {options.Listen} only, so it asks no other machine, and {hub} is one: start "
                    + "it without --listen, or name a hub on this machine with --hub URL");
        return new HubChoice(hub, address.Name, address.Revision)
        {
            Path = address.Path,
            IsTrusted = given.Length > 0 || hub == Hub.Public || Origin.Parse(endpoint, out _)?.Server == hub.Server,
        };
    }

    /// <summary>The same at a revision; empty: at the one that it has.</summary>
    /// <exception cref="ControlException">It has another one.</exception>
    public HubChoice At(string revision) => revision.Length == 0 ? this
        : Revision.Length == 0 || Revision == revision ? this with { Revision = revision }
        : throw ControlException.Usage(
            "two-revisions", $"{Model}@{Revision} names a revision, and --revision {revision} another: give one");

    /// <summary>Returns the token if this hub is trusted, and reached over https or loopback; else empty.</summary>
    public string Guard(string token) =>
        IsTrusted && (Hub.Root.Scheme == Uri.UriSchemeHttps || IsLoopback(Hub)) ? token : "";

    /// <summary>Whether a hub is on this machine, by its address alone: no name is looked up.</summary>
    public static bool IsLoopback(Hub hub) => hub.Root.DnsSafeHost is var host
        && (host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private static bool IsOwn(Hub hub, int ownPort) => hub.Root.Port == ownPort && IsLoopback(hub);

    // Programs are pointed to this daemon with that variable, and it cannot fetch from itself.
    private static Hub? OfEndpoint(string endpoint, int ownPort) =>
        endpoint.Length > 0 && Read(endpoint, "HF_ENDPOINT") is var hub && !IsOwn(hub, ownPort) ? hub : null;

    /// <summary>The hub of a page's address; null for a name, and for a page of the public hub.</summary>
    private static Hub? OfPage(string model) =>
        Uri.TryCreate(model, UriKind.Absolute, out var page) && page.Scheme is "http" or "https"
            ? _publicHosts.Contains(page.Host, StringComparer.OrdinalIgnoreCase)
                ? Hub.Public : Read(page.GetLeftPart(UriPartial.Authority), "the URL's server")
            : null;

    private static Hub Read(string url, string source)
    {
        var origin = Origin.Parse(url, out var fault)
            ?? throw ControlException.Usage(
                "bad-hub", $"{source} is '{url}', which {fault}; write it as https://huggingface.co");
        return new Hub(new Uri(origin.ToString()));
    }

    // More than that a hub may allow or not; this much keeps the name one or two segments of a URL.
    private static bool IsPart(string part) => part.Length is > 0 and <= 96 && part[0] != '.'
        && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
