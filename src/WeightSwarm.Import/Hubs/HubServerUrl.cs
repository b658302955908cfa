using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Hubs;

/// <summary>A server that implements the Hugging Face API. Its root URL (http or https) ends with a slash.</summary>
public sealed record HubServerUrl(Uri Root)
{
    internal static readonly HubServerUrl Public = new(new Uri("https://huggingface.co/"));

    /// <summary>The server's scheme, host and port.</summary>
    internal string Server => Root.GetLeftPart(UriPartial.Authority);

    /// <summary>Returns the URL of a model's metadata at a branch, tag or commit (empty: the main branch).</summary>
    internal Uri GetInfoUrl(string model, string revision) => Combine(
        $"api/{DatasetName.GetTypedPath(model)}"
        + (revision.Length == 0 ? "" : $"/revision/{Uri.EscapeDataString(revision)}"));

    /// <summary>Returns the URL that lists all files of a commit.</summary>
    internal Uri GetTreeUrl(string model, string commit) =>
        Combine($"api/{DatasetName.GetTypedPath(model)}/tree/{commit}?recursive=true&expand=false");

    /// <summary>Returns the URL that lists a commit and its ancestors, newest first.</summary>
    internal Uri GetCommitsUrl(string model, string commit) =>
        Combine($"api/{DatasetName.GetTypedPath(model)}/commits/{commit}");

    /// <summary>Returns the URL that lists a repository's branches and tags.</summary>
    internal Uri GetRefsUrl(string model) => Combine($"api/{DatasetName.GetTypedPath(model)}/refs");

    /// <summary>Returns the base URL for downloading the files of a commit.</summary>
    internal string GetFilesUrl(string model, string commit) => $"{Root.AbsoluteUri}{model}/resolve/{commit}/";

    internal Uri GetGitUrl(string model) => Combine(model);

    /// <summary>Returns the URL of a repository's page.</summary>
    public string GetPageUrl(string model) => Root.AbsoluteUri + model;

    /// <summary>Returns " --hub URL" for a remedy; empty for Hugging Face itself.</summary>
    internal static string FormatOption(string hub) => hub == $"{Public}" ? "" : $" --hub {ShellQuoting.Quote(hub)}";

    /// <inheritdoc/>
    public override string ToString() => Root.AbsoluteUri.TrimEnd('/');

    private Uri Combine(string path) => new(Root.AbsoluteUri + path);
}
