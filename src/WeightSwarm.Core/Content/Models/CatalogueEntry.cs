using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>An immutable catalogue entry: one model at one revision.</summary>
public sealed record CatalogueEntry
{
    /// <summary>The model's id everywhere: the v2 info-hash, which identifies the content and its layout.</summary>
    public required Hash256 ModelId { get; init; }
    /// <summary>The model's name, in the form ORG/MODEL.</summary>
    public required string Model { get; init; }
    /// <summary>The model's Git commit id, or a revision name derived from its content.</summary>
    public required string Revision { get; init; }
    /// <summary>
    /// For a model that came from a Git commit, whether it has all of the commit's files, as declared when it was
    /// added.
    /// </summary>
    public ModelFileSetCompleteness Completeness { get; init; }

    /// <summary>
    /// Which of its commit's weights it has, such as Q4_K_M; see <see cref="ModelLabels"/>. Empty for a whole commit,
    /// in entries before 0.8, and in place of a text with unusual characters or more than 64.
    /// </summary>
    public string Selection
    {
        get => Completeness == ModelFileSetCompleteness.Commit ? "" : field;
        init => field = ModelLabels.IsValidSelection(value) ? value : "";
    } = "";

    /// <summary>Whether other entries may have other weights of its commit.</summary>
    public bool IsSelection => Completeness == ModelFileSetCompleteness.Selection || Selection.Length > 0;

    /// <summary>False if the files were chosen by a version before 0.3, which skipped all hidden files.</summary>
    public bool KeepsHiddenFiles { get; init; }
    /// <summary>The branches, tags and former names that also refer to this entry.</summary>
    public ModelAliases Aliases { get; init; } = ModelAliases.None;

    /// <summary>The hub's own id of the repository, which survives a rename; empty if unknown.</summary>
    public string RepositoryId { get; init; } = "";

    /// <summary>The other commits that have these weights. See <see cref="EntryCommits"/>.</summary>
    public CommitList Commits { get; internal init; } = CommitList.Empty;

    /// <summary>The <see cref="Commits"/> that are in effect, oldest first. Setting them drops all others.</summary>
    public ImmutableArray<CommitAttachment> Attachments
    {
        get => Commits.Listed;
        init => Commits = value.IsEmpty ? CommitList.Empty : CommitList.Create(value);
    }

    /// <summary>Whether the Git commit was outdated when the model was added: no branch or tag pointed at it.</summary>
    public bool IsOldCommit { get; init; }

    /// <summary>The v1 info-hash, 20 bytes.</summary>
    public required ImmutableArray<byte> InfoHashV1 { get; init; }
    /// <summary>SHA-256 of the model's manifest (its file list), over the exact bytes sent to peers.</summary>
    public required Hash256 ManifestHash { get; init; }
    /// <summary>SHA-256 of the model's .torrent file, over the exact bytes sent to peers.</summary>
    public required Hash256 MetainfoHash { get; init; }
    /// <summary>Size of the .torrent in bytes.</summary>
    public required long MetainfoBytes { get; init; }
    /// <summary>Piece length in bytes, a power of two.</summary>
    public required long PieceLength { get; init; }
    /// <summary>Number of pieces, padding included.</summary>
    public required int Pieces { get; init; }
    /// <summary>Number of torrent pieces per model slice (unit of replication). The last may have fewer.</summary>
    public required int PiecesPerSlice { get; init; }
    /// <summary>Total size of the model's files in bytes, excluding the torrent's padding.</summary>
    public required long Bytes { get; init; }
    /// <summary>Number of files.</summary>
    public required int Files { get; init; }
    /// <summary>The model's licence: an SPDX identifier, or LicenseRef-… for a licence that has none.</summary>
    public required string Licence { get; init; }
    /// <summary>The licence that the model card named; empty if it named none, and null if not recorded.</summary>
    public string? LicenceTag
    {
        get;
        init => field = value?.Length <= SpdxLicenceValidator.MaxLength ? value : null;
    }
    /// <summary>Where the model came from, as text or a URI; may be empty.</summary>
    public string Source { get; init; } = "";
    /// <summary>
    /// The download origin: the base URL of the files, as given when the model was added; may be empty. See
    /// <see cref="Models.OriginUrl"/>.
    /// </summary>
    public string Origin { get; init; } = "";
    /// <summary>
    /// SHA-256 of the proof that the model's files match their Git commit, or null if there is no such proof. See
    /// <see cref="Provenance.GitCommitProof"/>.
    /// </summary>
    public Hash256? ProofHash { get; init; }
    /// <summary>Whether a public hub was seen to offer this commit. False if unknown.</summary>
    public bool WasPublic { get; init; }
    /// <summary>
    /// Whether the model was published before every slice had a holder, and its author has not seen that change. While
    /// this is set, a slice without a holder has yet to arrive from the <see cref="Origin"/>, and is not lost.
    /// </summary>
    public bool IsArriving { get; init; }

    /// <summary>Target number of replicas; 0 means the network's default.</summary>
    public int Copies { get; init; }
    /// <summary>False once a curator (a key allowed to add models) has withdrawn the model.</summary>
    public bool Active { get; init; } = true;
    /// <summary>The size of each slice without padding, in units of 16 KiB (one Merkle leaf), rounded up.</summary>
    public required ImmutableArray<int> SliceLeaves { get; init; }
    /// <summary>The files that earlier entries have too; null if none are known.</summary>
    public SharedFiles? SharedFiles { get; init; }
    /// <summary>Metadata from the weight files' headers; null if they were not inspected.</summary>
    public ModelWeightMetadata? WeightMetadata { get; init; }

    /// <summary>For a model from Ollama, the layers that its file names do not imply. Must not be modified.</summary>
    public ImmutableArray<V1.OllamaLayer> OllamaLayers { get; init; } = [];

    /// <summary>
    /// Search tags, as on Hugging Face; empty in older entries. Keeps the first 24 that have 1 to 48 characters.
    /// </summary>
    public ImmutableArray<string> Tags
    {
        get;
        init => field = [.. value.Where(tag => tag.Length is > 0 and <= 48).Distinct().Take(24)];
    } = [];

    /// <summary>Whether the files are a dataset. See <see cref="DatasetName"/>.</summary>
    public bool IsDataset => DatasetName.IsDataset(Model, Source);

    /// <summary>The name on Hugging Face: ORG/MODEL or datasets/ORG/NAME.</summary>
    public string Repository => DatasetName.ToRepository(Model, Source);

    /// <inheritdoc cref="ModelCommit.ShortName"/>
    public string ShortName => this.FirstCommit.ShortName;

    /// <summary>Number of slices: runs of torrent pieces that nodes fetch and store as a unit.</summary>
    public int Slices => SliceLeaves.Length;

    /// <summary>Returns a slice's size on disk in bytes, rounded up to a multiple of 16 KiB.</summary>
    public long GetSliceBytes(int slice) => (long)SliceLeaves[slice] << 14;

    /// <summary>Returns a slice's first torrent piece and its number of pieces.</summary>
    public (int First, int Count) GetPieceRange(int slice)
    {
        var first = slice * PiecesPerSlice;
        return (first, Math.Min(PiecesPerSlice, Pieces - first));
    }

    /// <summary>Returns the index of the slice that contains a torrent piece.</summary>
    public int GetSliceIndex(int piece) => piece / PiecesPerSlice;

    /// <summary>Returns the slices that overlap a range of pieces, in order.</summary>
    public IEnumerable<int> GetSlices(int firstPiece, int pieces)
    {
        if (pieces == 0) return [];
        var first = GetSliceIndex(firstPiece);
        return Enumerable.Range(first, GetSliceIndex(firstPiece + pieces - 1) - first + 1);
    }
}

/// <summary>Whether a catalogue entry covers all of a Git commit's files or only some.</summary>
public enum ModelFileSetCompleteness
{
    /// <summary>Not recorded: the revision is not a Git commit, or version 0.1 wrote the catalogue entry.</summary>
    Unknown,
    /// <summary>
    /// The model has every file of the Git commit, except those that contain secrets. See also
    /// <see cref="CatalogueEntry.KeepsHiddenFiles"/>.
    /// </summary>
    Commit,
    /// <summary>The model has only selected files of the Git commit.</summary>
    Selection,
    /// <summary>Possibly incomplete: the files came from a cache or download without the commit's file list.</summary>
    Unconfirmed,
}
