namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// The state of a model at its download origin. The values are sent on the wire; higher is more severe.
/// </summary>
public enum DownloadOriginState
{
    /// <summary>Not checked yet.</summary>
    Unknown = 0,
    /// <summary>The origin still has the catalogued weights, with no new access restriction.</summary>
    There = 1,
    /// <summary>The server gave no conclusive response.</summary>
    Unreachable = 2,
    /// <summary>The model was renamed.</summary>
    Moved = 3,
    /// <summary>The licence has changed.</summary>
    LicenceChanged = 4,
    /// <summary>The origin has different weights under the model's name.</summary>
    Replaced = 5,
    /// <summary>Access requires accepting terms or logging in.</summary>
    Gated = 6,
    /// <summary>The host has taken the model down.</summary>
    Disabled = 7,
    /// <summary>The model was deleted or made private.</summary>
    Gone = 8,
}
