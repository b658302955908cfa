using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Hubs;

/// <summary>
/// The requested model and the server to get it from, determined without any network request. <c>Model</c> is ORG/MODEL
/// (or MODEL, for old repositories) as the user wrote it, after "datasets/" for a dataset. An empty revision means the
/// main branch.
/// </summary>
public sealed record HubModelReference(HubServerUrl Hub, string Model, string Revision)
{
    private static readonly string[] _publicHosts = ["huggingface.co", "www.huggingface.co", "hf.co"];
    private static readonly string[] _otherKinds = ["datasets", "spaces", "kernels", "buckets"];

    /// <summary>The file or folder that the model's URL points at; empty for the whole repository.</summary>
    internal string Path { get; init; } = "";

    internal bool IsDataset => DatasetName.IsDataset(Model);

    /// <summary>The noun for the repository in messages.</summary>
    internal string Kind => IsDataset ? "dataset" : "model";

    /// <summary>The quantisation in ORG/MODEL:Q4_K_M; empty if there is none.</summary>
    internal string Tag { get; init; } = "";

    /// <summary>Whether this node has seen that the repository needs a login.</summary>
    internal bool IsKnownGated { get; init; }

    /// <summary>Whether the name is a single word, so that the user may have meant a local path.</summary>
    internal bool MayBePath { get; init; }

    /// <summary>The user's URL if it looks like a file on a server that is not known to be a hub; else null.</summary>
    internal Uri? FileLink { get; init; }

    /// <summary>
    /// Whether the user's access token may be sent to this server: true for Hugging Face, HF_ENDPOINT and the value of
    /// --hub, but not for any other host in a pasted URL.
    /// </summary>
    internal bool IsTrusted { get; init; } = true;

    /// <summary>
    /// Whether the server gets the token only once it has asked for one: true if only --hub names it, because the token
    /// is probably for Hugging Face.
    /// </summary>
    internal bool MustAskForToken { get; init; }

    /// <summary>Parses a model name or URL and selects the server to download it from.</summary>
    /// <param name="model">[ORG/]MODEL[@REVISION][:QUANTISATION], with or without "hf:", or a page's URL.</param>
    /// <param name="hubOption">The value of --hub; may be empty.</param>
    /// <param name="endpoint">The value of HF_ENDPOINT; may be empty.</param>
    /// <param name="options">A loopback-only daemon may contact only loopback hubs.</param>
    /// <param name="ownPort">Port of this daemon's local HTTP server, which is never used as the hub.</param>
    /// <exception cref="CommandException">The name is not a model, or this daemon may not contact the hub.</exception>
    internal static HubModelReference Parse(
        string model, string hubOption, string endpoint, DaemonOptions options, int ownPort)
    {
        // A hub may be below a path, which is not part of the model's name.
        var root = (hubOption.Length > 0 ? hubOption : endpoint).TrimEnd('/') + "/";
        var isOnRoot = root.Length > 1 && model.StartsWith(root, StringComparison.Ordinal);
        var (address, tag) = ModelReference.Parse(isOnRoot ? $"hf.co/{model[root.Length..]}" : model).SplitTag();
        var parts = DatasetName.GetId(address.Name).Split('/');
        if (_otherKinds.Contains(parts[0]))
            throw new CommandException(
                ErrorCode.NoModel,
                $"'{model}' is listed under '{parts[0]}' on Hugging Face; only a model or one dataset can be added");
        // This is often an unset shell variable, so it must not select every quantisation.
        if (model.EndsWith(':'))
            throw new CommandException(
                ErrorCode.BadName,
                $"'{model}' has no quantisation after the colon; use the form ORG/MODEL:Q4_K_M, or remove the colon");
        if (parts.Length > 2 || parts.Any(part => !IsValidSegment(part)))
            throw new CommandException(
                ErrorCode.BadName, $"'{model}' is not a valid model name; use the form ORG/MODEL");
        if (tag.Length > 0 && parts is [_] or ["ollama", _] && hubOption.Length == 0)
            throw new CommandException(
                ErrorCode.BadName,
                $"'{model}' is the name of a model in Ollama's library: run " +
                $"`ollama pull {ShellQuoting.Quote($"{parts[^1]}:{tag}")}` and then `weightswarm adopt`. For a " +
                "quantisation on Hugging Face, use the form ORG/MODEL:Q4_K_M");
        var mayBePath = hubOption.Length == 0 && !model.AsSpan().ContainsAny('/', ':')
            && LegacyModelNames.Resolve(address.Name) == address.Name;
        var hub = hubOption.Length > 0 ? ParseHub(hubOption, "--hub")
            : isOnRoot ? ParseHub(endpoint, "HF_ENDPOINT")
            : FromPageUrl(model) ?? FromEndpoint(endpoint, ownPort) ?? HubServerUrl.Public;
        if (IsOwn(hub, ownPort))
            throw new CommandException(
                ErrorCode.OwnAddress,
                $"{hub} is this daemon itself, which serves only models that were already added; " +
                "specify another server with --hub");
        if (options.IsLoopbackOnly && !IsLoopback(hub))
            throw mayBePath ? CreateNoPathError(model, $"this daemon does not contact {hub}") : new CommandException(
                ErrorCode.StaysOnLoopback,
                $"this daemon listens only on {options.Listen}, so it does not contact other machines such as {hub}: " +
                "start it without --listen, or specify a server on this machine with --hub URL");
        var isUsual = hub == HubServerUrl.Public || OriginUrl.Parse(endpoint, out _)?.Server == hub.Server;
        return new HubModelReference(hub, address.Name, address.Revision)
        {
            Path = address.Path,
            Tag = tag,
            MayBePath = mayBePath,
            FileLink = hubOption.Length > 0 || isUsual ? null : FindFileLink(model, address),
            IsTrusted = hubOption.Length > 0 || isUsual,
            MustAskForToken = !isUsual,
        };
    }

    /// <summary>Creates the error for a one-word argument that is neither a local path nor a remote model.</summary>
    internal static CommandException CreateNoPathError(string word, string reason) => new(
        ErrorCode.NoSuchPath,
        $"'{word}' does not exist in this folder, and {reason}; check the path, or use the form ORG/MODEL");

    /// <summary>
    /// Explains a failed lookup of a <see cref="FileLink"/>. The link itself was not requested, so it may well work.
    /// </summary>
    internal CommandException CreateFileLinkError(Uri link, CommandException lookup)
    {
        var file = ShellQuoting.Quote($"./{link.Segments[^1]}");
        var name = ModelName.Parse(Model, out _) is null ? $"{link.Host}/{Model.Split('/')[^1]}" : Model;
        var finding = lookup.Code == ErrorCode.NoSuchModel
            ? $"'add' downloads only from Hugging Face repositories, and found none named {Model} on {Hub}"
            : lookup.Message;
        return new(
            lookup.Code,
            $"{finding}; if the link leads to a file, download it with " +
            $"`curl -fLo {file} {ShellQuoting.Quote(link.AbsoluteUri)}`, and then run " +
            $"`weightswarm add {file} --name {ShellQuoting.Quote(name)}`, with --licence if the file states none");
    }

    /// <summary>Returns a copy with the given revision, which may be URL-escaped; empty changes nothing.</summary>
    /// <exception cref="CommandException">A different revision is already set.</exception>
    internal HubModelReference WithRevision(string revision) => revision.Length == 0 ? this
        : Uri.UnescapeDataString(revision) is var name && (Revision.Length == 0 || Revision == name)
            ? this with { Revision = name }
        : throw new CommandException(
            ErrorCode.TwoRevisions,
            $"{Model}@{Revision} conflicts with --revision {revision}: specify only one revision");

    /// <summary>Returns the token if this server is trusted and uses HTTPS or loopback; otherwise empty.</summary>
    internal string FilterToken(string token) =>
        IsTrusted && (Hub.Root.Scheme == Uri.UriSchemeHttps || IsLoopback(Hub)) ? token : "";

    /// <summary>Whether a model server is on this machine, judging by its URL alone, without a DNS lookup.</summary>
    internal static bool IsLoopback(HubServerUrl hub) => hub.Root.DnsSafeHost is var host
        && (host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address)));

    /// <summary>Returns the server in HF_ENDPOINT; null if the value is empty, invalid or this daemon.</summary>
    internal static HubServerUrl? FindMirror(string endpoint, int ownPort) =>
        OriginUrl.Parse(endpoint, out _) is null ? null : FromEndpoint(endpoint, ownPort);

    private static bool IsOwn(HubServerUrl hub, int ownPort) => hub.Root.Port == ownPort && IsLoopback(hub);

    // HF_ENDPOINT is also how tools are pointed at this daemon, which cannot fetch from itself.
    private static HubServerUrl? FromEndpoint(string endpoint, int ownPort) =>
        endpoint.Length > 0 && ParseHub(endpoint, "HF_ENDPOINT") is var hub && !IsOwn(hub, ownPort) ? hub : null;

    /// <summary>
    /// Extracts the server from a model's page URL; null if the text is not a URL. Also returns null for Hugging Face's
    /// own hosts, so that a mirror set in HF_ENDPOINT is used instead.
    /// </summary>
    private static HubServerUrl? FromPageUrl(string model) =>
        Uri.TryCreate(model, UriKind.Absolute, out var page) && page.Scheme is "http" or "https"
            && !_publicHosts.Contains(page.Host, StringComparer.OrdinalIgnoreCase)
            ? ParseHub(page.GetLeftPart(UriPartial.Authority), "the URL's server") : null;

    private static Uri? FindFileLink(string model, ModelReference address)
    {
        if (!Uri.TryCreate(model, UriKind.Absolute, out var link) || FromPageUrl(model) is null) return null;
        var path = link.AbsolutePath;
        // Only hubs have such URLs.
        if (path.EndsWith('/') || path.Contains("/resolve/", StringComparison.Ordinal)) return null;
        // A repository's page is at most /datasets/ORG/NAME, unless it names a revision.
        var isBeyondPage = address.Revision.Length == 0 && path.Count(c => c == '/') > 3;
        return isBeyondPage || ModelFileNames.IsWeightsName(path) || ModelFileNames.GetExtension(path) == ".torrent"
            ? link : null;
    }

    private static HubServerUrl ParseHub(string url, string source)
    {
        var origin = OriginUrl.Parse(url, out var fault)
            ?? throw new CommandException(
                ErrorCode.BadHub, $"{source} is '{url}', which {fault}; use a URL such as https://huggingface.co");
        return new HubServerUrl(new Uri(origin.ToString()));
    }

    // Hubs may have their own rules; this check only ensures that the name is one or two URL segments.
    private static bool IsValidSegment(string part) => part.Length is > 0 and <= 96 && part[0] != '.'
        && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
