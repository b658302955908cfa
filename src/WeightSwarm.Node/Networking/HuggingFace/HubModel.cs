using System.Collections.Immutable;
using System.Text.Json.Serialization;
using WeightSwarm.Core.Content.Metadata;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>A file of a commit.</summary>
/// <param name="Path">Relative, '/' between segments.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="Sha256">In hex, of a large file; empty for one that lies in the repository itself.</param>
/// <param name="GitId">In hex, of one that does: SHA-1 of "blob LENGTH", a zero and its bytes.</param>
internal sealed record HubFile(string Path, long Bytes, string Sha256, string GitId);

/// <summary>One commit of a model, as its hub describes it.</summary>
/// <param name="Name">ORG/MODEL as the hub spells it now, whatever was asked for.</param>
/// <param name="Commit">40 hexadecimal digits.</param>
/// <param name="Licences">The card's "license"; may be empty.</param>
/// <param name="LicenceName">The card's "license_name"; may be empty.</param>
/// <param name="IsGated">Whoever wants it has to accept terms first.</param>
/// <param name="Files">All of them, or those that were chosen.</param>
internal sealed record HubModel(
    string Name, string Commit, ImmutableArray<string> Licences, string LicenceName, bool IsGated,
    ImmutableArray<HubFile> Files)
{
    /// <summary>The model card's front matter; null where it was not asked for.</summary>
    [JsonIgnore]
    public ModelCard? Card { get; init; }

    /// <summary>Sum of the files.</summary>
    public long Bytes => Files.Sum(file => file.Bytes);
}
