using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A commit that takes its weights from an entry's torrent, and so needs no entry of its own. Its other files are
/// stored by hash; see docs/internals/catalogue.md.
/// </summary>
/// <param name="Model">ORG/MODEL, which differs from the entry's after a rename.</param>
/// <param name="Revision">The commit, with a suffix if only some of its files were selected.</param>
/// <param name="ManifestHash">SHA-256 of the manifest of all its files.</param>
/// <param name="Bytes">The size of all its files.</param>
/// <param name="Files">The number of all its files.</param>
/// <param name="AddedMs">When it was catalogued, in Unix milliseconds.</param>
public sealed record CommitAttachment(
    string Model, string Revision, Hash256 ManifestHash, long Bytes, int Files, long AddedMs)
{
    /// <summary>The limits in bytes on one attached file, and on all that an entry has.</summary>
    public const long MaxFileBytes = 64 << 20, MaxTotalBytes = 256 << 20;

    /// <summary>The most files in which a commit may differ from the torrent.</summary>
    public const int MaxFiles = 1000;

    /// <inheritdoc cref="CatalogueEntry.ProofHash"/>
    public Hash256? ProofHash { get; init; }

    /// <inheritdoc cref="CatalogueEntry.WasPublic"/>
    public bool WasPublic { get; init; }

    /// <summary>Its <see cref="CatalogueEntry.LicenceTag"/>; null if that is the entry's.</summary>
    public string? LicenceTag { get; init; }

    /// <summary>The models that it requires; null if they are the entry's, or an older version attached it.</summary>
    public RelatedModels? Related { get; init; }

    /// <summary>Its branches and tags, and whether it is off main. No other alias is kept.</summary>
    public ModelAliases Aliases { get; init => field = ModelAliases.Create(value.Refs, [], value.IsOffMain); } =
        ModelAliases.None;

    /// <summary>The <see cref="ModelSafetyLabels"/> of the attached files.</summary>
    public ImmutableArray<string> Hazards { get; init => field = ModelSafetyLabels.SelectHazards(value); } = [];

    /// <summary>Raised by each withdrawal and relisting, so that the later decision wins without a clock.</summary>
    public uint Round { get; init; }

    /// <summary>Whether it was attached only because it precedes a catalogued commit, and nobody added it.</summary>
    public bool IsHistory { get => field && Aliases.FindRef(GitRef.Main) is null; init; }

    /// <summary>Whether this value is the commit's withdrawal.</summary>
    public bool IsWithdrawn => uint.IsOddInteger(Round);

    /// <summary>Identifies the commit. A false file list under the same revision is another commit.</summary>
    internal (string Model, string Revision, Hash256 Manifest) Key => (Model, Revision, ManifestHash);

    /// <summary>Returns the statement that withdraws this commit.</summary>
    public CommitAttachment Withdraw() => this with { Round = Round | 1 };

    /// <summary>Returns this statement in a later round than another's, so that it replaces that one.</summary>
    public CommitAttachment Replace(CommitAttachment other) => AtLeast(other.Round + 1);

    /// <summary>Returns the same decision in the given round or a later one.</summary>
    internal CommitAttachment AtLeast(uint round) =>
        Round >= round ? this : this with { Round = round + (round - Round) % 2 };

    /// <summary>Adds the safety labels that the names of its attached files imply.</summary>
    public CommitAttachment WithImpliedHazards(Manifest commit, Manifest torrent) => this with
    {
        Hazards = ModelSafetyLabels.AddImplied(Hazards, ListFiles(commit, torrent).Select(file => file.Path)),
    };

    /// <summary>Whether files are few and small enough to be attached, given their sizes in bytes.</summary>
    public static bool AreSmall(IReadOnlyCollection<long> sizes) =>
        sizes.Count <= MaxFiles && sizes.All(bytes => bytes <= MaxFileBytes) && sizes.Sum() <= MaxTotalBytes;

    /// <summary>Lists a commit's files that the torrent lacks. An empty file needs no storage.</summary>
    public static ImmutableArray<ManifestFile> ListFiles(Manifest commit, Manifest torrent) =>
        [.. commit.Files.Except(torrent.Files).Where(file => file.Bytes > 0)];

    /// <summary>Returns the name of an attached file, manifest or proof on a donated disk and on a site.</summary>
    // The extension keeps a web server from serving another person's file as a page.
    public static string GetFileName(Hash256 content) => $"attached-{content}.bin";

    /// <summary>Whether a name is one that <see cref="GetFileName"/> returns.</summary>
    public static bool IsFileName(string name) =>
        name.Split('-', '.') is [_, var hex, _] && Hash256.TryParseHex(hex, out var hash) && name == GetFileName(hash);

    /// <summary>Parses this commit's manifest; null if it is invalid, or too much differs from the torrent.</summary>
    public Manifest? ParseManifest(byte[] bytes, Manifest torrent)
    {
        if (Manifest.Parse(bytes).Manifest is not { } manifest) return null;
        if ((manifest.Hash, manifest.Bytes, manifest.Files.Length) != (ManifestHash, Bytes, Files)) return null;
        return AreSmall([.. ListFiles(manifest, torrent).Select(file => file.Bytes)]) ? manifest : null;
    }
}
