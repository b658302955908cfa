namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>A server with models that answers as huggingface.co does. Immutable.</summary>
/// <param name="Root">http or https; its path ends with a slash.</param>
internal sealed record Hub(Uri Root)
{
    /// <summary>The one that everybody means who names none.</summary>
    public static readonly Hub Public = new(new Uri("https://huggingface.co/"));

    /// <summary>Scheme, host and port.</summary>
    public string Server => Root.GetLeftPart(UriPartial.Authority);

    /// <summary>What it says of a model at a branch, a tag or a commit; empty: its main branch.</summary>
    public Uri InfoOf(string model, string revision) => At(
        $"api/models/{model}" + (revision.Length == 0 ? "" : $"/revision/{Uri.EscapeDataString(revision)}"));

    /// <summary>The list of all files of a commit.</summary>
    public Uri TreeOf(string model, string commit) =>
        At($"api/models/{model}/tree/{commit}?recursive=true&expand=false");

    /// <summary>Under which the files of a commit lie by their paths.</summary>
    public string FilesOf(string model, string commit) => $"{Root.AbsoluteUri}{model}/resolve/{commit}/";

    /// <summary>The repository, for git.</summary>
    public Uri GitOf(string model) => At(model);

    /// <summary>The model's page, for people.</summary>
    public string PageOf(string model) => Root.AbsoluteUri + model;

    /// <inheritdoc/>
    public override string ToString() => Root.AbsoluteUri.TrimEnd('/');

    private Uri At(string path) => new(Root.AbsoluteUri + path);
}
