namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>
/// A model server that implements the Hugging Face API: huggingface.co or a compatible mirror. Immutable.
/// </summary>
/// <param name="Root">An http or https URL whose path ends with a slash.</param>
internal sealed record Hub(Uri Root)
{
    /// <summary>The default server, huggingface.co.</summary>
    public static readonly Hub Public = new(new Uri("https://huggingface.co/"));

    /// <summary>The server's scheme, host and port.</summary>
    public string Server => Root.GetLeftPart(UriPartial.Authority);

    /// <summary>
    /// Returns the URL of a model's metadata at a branch, tag or commit. An empty revision means the main branch.
    /// </summary>
    public Uri GetInfoUrl(string model, string revision) => Combine(
        $"api/models/{model}" + (revision.Length == 0 ? "" : $"/revision/{Uri.EscapeDataString(revision)}"));

    /// <summary>Returns the URL that lists all files of a commit.</summary>
    public Uri GetTreeUrl(string model, string commit) =>
        Combine($"api/models/{model}/tree/{commit}?recursive=true&expand=false");

    /// <summary>Returns the base URL for downloading the files of a commit.</summary>
    public string GetFilesUrl(string model, string commit) => $"{Root.AbsoluteUri}{model}/resolve/{commit}/";

    /// <summary>Returns the URL of the git repository.</summary>
    public Uri GetGitUrl(string model) => Combine(model);

    /// <summary>Returns the URL of the model's web page.</summary>
    public string GetPageUrl(string model) => Root.AbsoluteUri + model;

    public override string ToString() => Root.AbsoluteUri.TrimEnd('/');

    private Uri Combine(string path) => new(Root.AbsoluteUri + path);
}
