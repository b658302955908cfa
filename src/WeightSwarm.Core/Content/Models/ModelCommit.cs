using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>One commit of a model. Names, branches and proofs refer to commits; storage refers to entries.</summary>
/// <param name="Entry">The signed entry whose torrent has the commit's weights.</param>
/// <param name="Attachment">Null for the entry's first commit, which has exactly the torrent's files.</param>
public sealed record ModelCommit(CatalogueEntry Entry, CommitAttachment? Attachment = null)
{
    /// <summary>Whether the commit was attached to the entry, and so has its own manifest.</summary>
    public bool IsAttached => Attachment is not null;

    /// <inheritdoc cref="CommitAttachment.IsHistory"/>
    public bool IsHistory => Attachment?.IsHistory == true;

    /// <summary>The Git commit id, or the first 40 digits of the model's id if there is none.</summary>
    public string Id => Revision.Split('+')[0] is var id && ModelName.IsCommit(id) ? id : $"{ModelId}"[..40];

    /// <summary>ORG/MODEL@REVISION, with a Git commit id shortened to 12 digits.</summary>
    public string ShortName => $"{Model}@{(ModelName.IsCommit(Revision) ? Revision[..12] : Revision)}";

    /// <summary>A reference that matches only this commit.</summary>
    public string ExactName => IsAttached ? $"{ModelId}@{Revision}" : $"{ModelId}";

    /// <summary>SHA-256 of this commit's manifest. The entry has the hash of the torrent's manifest.</summary>
    public Hash256 ManifestHash => Attachment?.ManifestHash ?? Entry.ManifestHash;

    /// <inheritdoc cref="CatalogueEntry.ModelId"/>
    public Hash256 ModelId => Entry.ModelId;

    /// <inheritdoc cref="CatalogueEntry.Model"/>
    public string Model => Attachment?.Model ?? Entry.Model;

    /// <inheritdoc cref="CatalogueEntry.Revision"/>
    public string Revision => Attachment?.Revision ?? Entry.Revision;

    /// <summary>
    /// The base URL of this commit's files, if the entry's origin is a commit of the same repository; otherwise the
    /// entry's origin, which may be empty.
    /// </summary>
    public string Origin => Model != Entry.Model || !IsAttached ? Entry.Origin
        : Entry.Origin.Replace($"/resolve/{Entry.FirstCommit.Id}/", $"/resolve/{Id}/", StringComparison.Ordinal);

    /// <inheritdoc cref="CatalogueEntry.ProofHash"/>
    public Hash256? ProofHash => Attachment is null ? Entry.ProofHash : Attachment.ProofHash;

    /// <inheritdoc cref="CatalogueEntry.WasPublic"/>
    public bool WasPublic => Attachment?.WasPublic ?? Entry.WasPublic;

    /// <inheritdoc cref="CatalogueEntry.LicenceTag"/>
    public string? LicenceTag => (Attachment?.LicenceTag ?? Entry.LicenceTag)
        is { Length: <= SpdxLicenceValidator.MaxLength } tag ? tag : null;

    /// <summary>The models that this commit refers to; null if its files were never inspected.</summary>
    public RelatedModels? Related => Attachment?.Related is { } own
        ? own with { DerivedFrom = Entry.WeightMetadata?.Related.DerivedFrom ?? [] } : Entry.WeightMetadata?.Related;

    /// <summary>The safety labels of the torrent and of this commit's attached files; empty if unchecked.</summary>
    public ImmutableArray<string> Hazards => Entry.GetHazards(Attachment is null ? [] : [Attachment]);

    /// <inheritdoc cref="CatalogueEntry.Aliases"/>
    public ModelAliases Aliases => Attachment?.Aliases ?? Entry.Aliases;

    /// <inheritdoc cref="CatalogueEntry.Bytes"/>
    public long Bytes => Attachment?.Bytes ?? Entry.Bytes;

    /// <inheritdoc cref="CatalogueEntry.Files"/>
    public int Files => Attachment?.Files ?? Entry.Files;

    /// <inheritdoc cref="CatalogueEntry.KeepsHiddenFiles"/>
    public bool KeepsHiddenFiles => IsAttached || Entry.KeepsHiddenFiles;

    /// <inheritdoc cref="CatalogueEntry.Completeness"/>
    public ModelFileSetCompleteness Completeness => !IsAttached ? Entry.Completeness
        : ModelName.IsCommit(Revision) ? ModelFileSetCompleteness.Commit : ModelFileSetCompleteness.Selection;

    /// <inheritdoc cref="CatalogueEntry.IsDataset"/>
    public bool IsDataset => DatasetName.IsDataset(Model, Entry.Source);

    /// <inheritdoc cref="CatalogueEntry.Repository"/>
    public string Repository => DatasetName.ToRepository(Model, Entry.Source);

    /// <summary>Returns a version of the entry in which this commit has a proof, or is marked as public.</summary>
    public CatalogueEntry Amend(CatalogueEntry current, Hash256? proof = null, bool wasPublic = false) =>
        Attachment is { } old
            ? current.Attach([old with { ProofHash = proof ?? old.ProofHash, WasPublic = wasPublic || old.WasPublic }])
            : current with { ProofHash = proof ?? current.ProofHash, WasPublic = wasPublic || current.WasPublic };
}
