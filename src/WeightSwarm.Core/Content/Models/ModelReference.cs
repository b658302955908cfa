using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A user's reference to a model: ORG/MODEL or MODEL, optionally with @REVISION; a page or repository address such as
/// https://huggingface.co/ORG/MODEL/tree/main or git@hf.co:ORG/MODEL; or a cache folder name, models--ORG--MODEL.
/// </summary>
/// <param name="Name">The name as written: ORG/MODEL or a single word, after "datasets/" for a dataset.</param>
/// <param name="Revision">The revision, or empty if none is given.</param>
public sealed record ModelReference(string Name, string Revision)
{
    private static readonly string[] _schemes = ["hf://", "hf:"];
    private static readonly string[] _hosts = ["huggingface.co/", "www.huggingface.co/", "hf.co/"];
    // URL segments that are followed by a revision and optionally a file.
    private static readonly string[] _pages = ["tree", "blob", "resolve", "raw", "blame", "edit", "commit", "commits"];

    /// <summary>The file or folder in the repository that a URL points at, decoded; empty if there is none.</summary>
    public string Path { get; init; } = "";

    /// <summary>Whether a repository file is at or below the given <see cref="Path"/>.</summary>
    public static bool Selects(string path, string file) =>
        path.Length == 0 || file == path || file.StartsWith(path + "/", StringComparison.Ordinal);

    /// <summary>Parses any text. Text that is not an address is treated as a name.</summary>
    public static ModelReference Parse(string text)
    {
        text = text.Trim();
        var path = GetRemotePath(text);
        if (path is null) return SplitRevision(ParseCacheFolder(text.Trim('/')));
        var end = path.AsSpan().IndexOfAny('?', '#');
        var parts = (end < 0 ? path : path[..end]).Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (parts is ["api", "models" or "datasets", _, ..]) parts = parts[1..];
        var name = ParseAddress(
            parts is ["models" or "datasets", _, ..] ? parts[1..] : parts,
            hasPageName: !text.StartsWith("hf:", StringComparison.OrdinalIgnoreCase));
        if (parts is ["datasets", _, ..]) name = name with { Name = DatasetName.Prefix + name.Name };
        return end >= 0 && FindFileInQuery(path[end..]) is { } shown ? name with { Path = shown } : name;
    }

    /// <summary>Whether a text is the address of a page or repository, rather than a name.</summary>
    public static bool IsAddress(string text) => GetRemotePath(text.Trim()) is not null;

    private static ModelReference ParseAddress(string[] parts, bool hasPageName)
    {
        if (parts.Length < 2) return SplitRevision(string.Join('/', parts));
        // The pages of early models have no organisation.
        var isBare = parts is [_, "tree" or "blob" or "resolve", var next, ..] && !_pages.Contains(next);
        var name = SplitRevision(isBare ? parts[0] : $"{parts[0]}/{StripGitSuffix(parts[1])}");
        var rest = parts[(isBare ? 1 : 2)..];
        if (name.Revision == "refs" && rest is ["pr" or "convert" or "heads" or "tags", _, ..])
            (name, rest) = (name with { Revision = $"refs/{Decode(rest[..2])}" }, rest[2..]);
        if (rest.Length > 1 && _pages.Contains(rest[0]))
        {
            // Pull requests and conversions are refs/pr/N and refs/convert/NAME, escaped or not.
            var pathAt = rest is [_, "refs", "pr" or "convert", _, ..] ? 4 : 2;
            return name with { Revision = Decode(rest[1..pathAt]), Path = Decode(rest[pathAt..]) };
        }
        // hf://ORG/MODEL[@REVISION]/PATH has no page name.
        return hasPageName ? name : name with { Path = Decode(rest) };
    }

    /// <summary>
    /// Separates the quantisation or Ollama tag from ORG/MODEL:TAG or ORG/MODEL@REVISION:TAG. The tag is empty if there
    /// is none.
    /// </summary>
    public (ModelReference Reference, string Tag) SplitTag() =>
        Name.Split(':') is [{ Length: > 0 } name, { Length: > 0 } tag] ? (this with { Name = name }, tag)
        : Revision.Split(':') is [var revision, { Length: > 0 } last] ? (this with { Revision = revision }, last)
        : (this, "");

    /// <summary>Returns NAME or NAME@REVISION.</summary>
    public string Format() => Revision.Length == 0 ? Name : $"{Name}@{Revision}";

    private static string Decode(string[] segments) => Uri.UnescapeDataString(string.Join('/', segments));

    // Hugging Face opens its viewer for one GGUF or safetensors file with this parameter.
    private static string? FindFileInQuery(string query)
    {
        const string Key = "show_file_info=";
        return query.Split('#')[0].Split('?', '&').Where(pair => pair.StartsWith(Key, StringComparison.Ordinal))
            .Select(pair => Uri.UnescapeDataString(pair[Key.Length..].Replace('+', ' '))).FirstOrDefault();
    }

    // Model names never contain "--".
    private static string ParseCacheFolder(string text)
    {
        const string Prefix = "models--";
        if (text.Split("--") is ["datasets", _, _] dataset) return string.Join('/', dataset);
        if (text.StartsWith(Prefix, StringComparison.Ordinal)) text = text[Prefix.Length..];
        var at = text.Contains('/', StringComparison.Ordinal) ? -1 : text.IndexOf("--", StringComparison.Ordinal);
        return at > 0 ? $"{text[..at]}/{text[(at + 2)..]}" : text;
    }

    /// <summary>Returns the part after the host, or null if the text is not a remote address.</summary>
    private static string? GetRemotePath(string text)
    {
        foreach (var scheme in _schemes)
            if (text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase))
                return text[scheme.Length..];
        foreach (var host in _hosts)
            if (text.StartsWith(host, StringComparison.OrdinalIgnoreCase))
                return text[host.Length..];
        // A local path does not identify a repository.
        if (text.StartsWith("file:", StringComparison.OrdinalIgnoreCase)) return null;
        var rest = text.IndexOf("://", StringComparison.Ordinal) is var at and > 0 ? text[(at + 3)..] : null;
        if (rest is not null) return rest[(rest.IndexOf('/', StringComparison.Ordinal) + 1)..];
        // git's scp-like form: user@host:path
        var (user, colon) = (text.IndexOf('@', StringComparison.Ordinal), text.IndexOf(':', StringComparison.Ordinal));
        return user > 0 && colon > user && text.IndexOf('/', StringComparison.Ordinal) > colon
            ? text[(colon + 1)..]
            : null;
    }

    internal static ModelReference SplitRevision(string name)
    {
        var at = name.IndexOf('@', StringComparison.Ordinal);
        return at < 0 ? new ModelReference(name, "")
            : new ModelReference(name[..at], Uri.UnescapeDataString(name[(at + 1)..]));
    }

    private static string StripGitSuffix(string part) =>
        part.EndsWith(".git", StringComparison.OrdinalIgnoreCase) ? part[..^4] : part;
}
