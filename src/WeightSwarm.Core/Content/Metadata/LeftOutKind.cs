namespace WeightSwarm.Core.Content.Metadata;

/// <summary>Why a file or folder that lies among a model's files is no part of the model.</summary>
public enum LeftOutKind
{
    /// <summary>A system, an editor or a downloader put it there.</summary>
    Litter,
    /// <summary>It looks like a key, a password or an access token.</summary>
    Secret,
    /// <summary>The owner said so.</summary>
    Excluded,
}
