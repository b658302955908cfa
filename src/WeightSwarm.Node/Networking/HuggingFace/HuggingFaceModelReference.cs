using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>The requested model and the server to get it from, determined without any network request.</summary>
/// <param name="Hub">The hub to contact.</param>
/// <param name="Model">ORG/MODEL, or just MODEL for old repositories, as the user wrote it.</param>
/// <param name="Revision">A branch, tag or commit; empty for the main branch.</param>
internal sealed record HuggingFaceModelReference(HuggingFaceServer Hub, string Model, string Revision)
{
    private static readonly string[] _publicHosts = ["huggingface.co", "www.huggingface.co", "hf.co"];
    private static readonly string[] _otherKinds = ["datasets", "spaces", "kernels", "buckets"];

    /// <summary>The file or folder that the model's URL points at; empty for the whole repository.</summary>
    public string Path { get; init; } = "";

    /// <summary>
    /// Whether the user's access token may be sent to this server: true for Hugging Face, HF_ENDPOINT and the value of
    /// --hub, but not for any other host in a pasted URL.
    /// </summary>
    public bool IsTrusted { get; init; } = true;

    /// <summary>Parses a model name or URL and selects the server to download it from.</summary>
    /// <param name="model">ORG/MODEL[@REVISION], with or without "hf:", or the URL of the model's page.</param>
    /// <param name="hubOption">The value of --hub; may be empty.</param>
    /// <param name="endpoint">The value of HF_ENDPOINT; may be empty.</param>
    /// <param name="options">A loopback-only daemon may contact only loopback hubs.</param>
    /// <param name="ownPort">Port of this daemon's local HTTP server, which is never used as the hub.</param>
    /// <exception cref="ControlException">The name is not a model, or this daemon may not contact the hub.</exception>
    public static HuggingFaceModelReference Parse(
        string model, string hubOption, string endpoint, DaemonOptions options, int ownPort)
    {
        var address = ModelReference.Parse(model);
        var parts = address.Name.Split('/');
        if (_otherKinds.Contains(parts[0]))
            throw ControlException.Usage(
                "no-model",
                $"'{model}' is listed under '{parts[0]}' on Hugging Face and is not a model; only models can be added");
        if (parts.Length > 2 || parts.Any(part => !IsValidSegment(part)))
            throw ControlException.Usage("bad-name", $"'{model}' is not a valid model name; use the form ORG/MODEL");
        var hub = hubOption.Length > 0 ? ParseHub(hubOption, "--hub")
            : FromPageUrl(model) ?? FromEndpoint(endpoint, ownPort) ?? HuggingFaceServer.Public;
        if (IsOwn(hub, ownPort))
            throw ControlException.Usage(
                "own-address", $"{hub} is this daemon itself, which serves only models that were already added; " +
                "specify another server with --hub");
        if (options.IsLoopbackOnly && !IsLoopback(hub))
            throw new ControlException(
                ControlExit.Refused, "stays-on-loopback",
                $"this daemon listens only on {options.Listen}, so it does not contact other machines such as {hub}: " +
                "start it without --listen, or specify a server on this machine with --hub URL");
        return new HuggingFaceModelReference(hub, address.Name, address.Revision)
        {
            Path = address.Path,
            IsTrusted = hubOption.Length > 0 || hub == HuggingFaceServer.Public
            || Origin.Parse(endpoint, out _)?.Server == hub.Server,
        };
    }

    /// <summary>Returns a copy with the given revision; an empty revision changes nothing.</summary>
    /// <exception cref="ControlException">A different revision is already set.</exception>
    public HuggingFaceModelReference WithRevision(string revision) => revision.Length == 0 ? this
        : Revision.Length == 0 || Revision == revision ? this with { Revision = revision }
        : throw ControlException.Usage(
            "two-revisions", $"{Model}@{Revision} conflicts with --revision {revision}: specify only one revision");

    /// <summary>Returns the token if this server is trusted and uses HTTPS or loopback; otherwise empty.</summary>
    public string FilterToken(string token) =>
        IsTrusted && (Hub.Root.Scheme == Uri.UriSchemeHttps || IsLoopback(Hub)) ? token : "";

    /// <summary>Whether a model server is on this machine, judging by its URL alone, without a DNS lookup.</summary>
    public static bool IsLoopback(HuggingFaceServer hub) => hub.Root.DnsSafeHost is var host
        && (host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private static bool IsOwn(HuggingFaceServer hub, int ownPort) => hub.Root.Port == ownPort && IsLoopback(hub);

    // HF_ENDPOINT is also how tools are pointed at this daemon, which cannot fetch from itself.
    private static HuggingFaceServer? FromEndpoint(string endpoint, int ownPort) =>
        endpoint.Length > 0 && ParseHub(endpoint, "HF_ENDPOINT") is var hub && !IsOwn(hub, ownPort) ? hub : null;

    /// <summary>Returns the server that hosts a model's web page URL; null if the text is not a URL.</summary>
    private static HuggingFaceServer? FromPageUrl(string model) =>
        Uri.TryCreate(model, UriKind.Absolute, out var page) && page.Scheme is "http" or "https"
            ? _publicHosts.Contains(page.Host, StringComparer.OrdinalIgnoreCase)
                ? HuggingFaceServer.Public : ParseHub(page.GetLeftPart(UriPartial.Authority), "the URL's server")
            : null;

    private static HuggingFaceServer ParseHub(string url, string source)
    {
        var origin = Origin.Parse(url, out var fault)
            ?? throw ControlException.Usage(
                "bad-hub", $"{source} is '{url}', which {fault}; use a URL such as https://huggingface.co");
        return new HuggingFaceServer(new Uri(origin.ToString()));
    }

    // Hubs may have their own rules; this check only ensures that the name is one or two URL segments.
    private static bool IsValidSegment(string part) => part.Length is > 0 and <= 96 && part[0] != '.'
        && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
