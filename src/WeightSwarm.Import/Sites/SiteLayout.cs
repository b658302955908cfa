namespace WeightSwarm.Import.Sites;

/// <summary>The paths of a published site that programs read; see docs/spec/site.md.</summary>
public static class SiteLayout
{
    /// <summary>The signed list of models, relative to the site's root.</summary>
    public const string Catalogue = "catalogue.json";

    /// <summary>The files in a model's folder.</summary>
    public const string Torrent = "model.torrent", Version1Torrent = "model-v1.torrent", Manifest = "manifest.pb",
        Proof = "commit-proof.pb";

    /// <summary>
    /// The hybrid torrent with its sources, for BitTorrent clients. <see cref="Torrent"/> cannot name any, because it
    /// must match the hash in the model's entry.
    /// </summary>
    public const string HybridTorrent = "model-hybrid.torrent";

    /// <summary>Returns the path of one of a model's files, relative to the site's root.</summary>
    public static string GetPath(Hash256 model, string name) => $"models/{model}/{name}";
}
