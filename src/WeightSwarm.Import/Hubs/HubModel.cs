using System.Text.Json.Serialization;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Import.Hubs;

/// <summary>A file in a commit of a Hugging Face repository.</summary>
/// <param name="Path">Relative path with '/' as the separator.</param>
/// <param name="Bytes">File size.</param>
/// <param name="Sha256">Hex SHA-256 of a Git LFS file; empty for a file stored directly in the repository.</param>
/// <param name="GitId">Hex git blob id of a file stored directly: the SHA-1 of "blob LENGTH", a zero byte and the
/// content.</param>
public sealed record HubFile(string Path, long Bytes, string Sha256, string GitId);

/// <summary>One commit of a model, as described by Hugging Face or a compatible server.</summary>
/// <param name="Name">The hub's current ORG/MODEL or datasets/ORG/NAME; the requested name may differ.</param>
/// <param name="Commit">40 hexadecimal digits.</param>
/// <param name="Licences">The card's "license"; may be empty.</param>
/// <param name="LicenceName">The card's "license_name"; may be empty.</param>
/// <param name="IsGated">Whether users must accept terms before downloading.</param>
/// <param name="Files">All files, or the selected subset.</param>
public sealed record HubModel(
    string Name, string Commit, ImmutableArray<string> Licences, string LicenceName, bool IsGated,
    ImmutableArray<HubFile> Files)
{
    /// <summary>The model card's front matter; null if it was not requested.</summary>
    [JsonIgnore]
    public ModelCard? Card { get; init; }

    /// <summary>
    /// Other names for this revision: the branches and tags that point at the commit, and the model's former name if it
    /// was requested by that name. Null if unknown.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ModelAliases? Aliases { get; init; }

    /// <summary>
    /// True if neither main nor any other listed branch or tag points at the commit; false if one does or it is
    /// unknown.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOldCommit { get; init; }

    /// <summary>The hub's own id of the repository; null if it gives none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Id { get; init; }

    /// <summary>When the repository was created, in Unix milliseconds; 0 if unknown.</summary>
    [JsonIgnore]
    public long CreatedMs { get; init; }

    /// <summary>The commit of the main branch; null if unknown.</summary>
    [JsonIgnore]
    public string? MainCommit { get; init; }

    /// <summary>The licence according to the card and the licence files; null if they have not been read.</summary>
    [JsonIgnore]
    public ModelLicence? Licence { get; init; }

    /// <summary>The repository's branches with their commits; empty if they were not listed.</summary>
    internal ImmutableArray<(GitRef Ref, string Commit)> Branches { get; init; } = [];

    /// <summary>The total size of the files.</summary>
    public long Bytes => Files.Sum(file => file.Bytes);
}
