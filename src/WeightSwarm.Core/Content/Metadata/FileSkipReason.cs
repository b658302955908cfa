namespace WeightSwarm.Core.Content.Metadata;

/// <summary>The reason a file or folder is not treated as part of a model.</summary>
public enum FileSkipReason
{
    /// <summary>Junk created by an operating system, editor or downloader.</summary>
    Junk,
    /// <summary>The file looks like a key, a password or an access token.</summary>
    Secret,
    /// <summary>The user excluded the file.</summary>
    Excluded,
}
