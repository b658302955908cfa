namespace WeightSwarm.Import.Sites;

/// <summary>The paths of a published site that programs read; see docs/reference/site.md.</summary>
public static class SiteLayout
{
    /// <summary>The signed list of models, relative to the site's root.</summary>
    public const string Catalogue = "catalogue.json";

    /// <summary>The files in a model's folder.</summary>
    public const string Torrent = "model.torrent", Version1Torrent = "model-v1.torrent", Manifest = "manifest.pb",
        Proof = "commit-proof.pb";

    /// <summary>Returns the path of one of a model's files, relative to the site's root.</summary>
    public static string GetPath(Hash256 model, string name) => $"models/{model}/{name}";
}
