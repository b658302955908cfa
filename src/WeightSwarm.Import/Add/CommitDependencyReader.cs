using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Import.Add;

/// <summary>Finds the dependencies of a commit that is being attached.</summary>
public sealed class CommitDependencyReader(StoredCommitReader stored)
{
    /// <summary>Returns <see cref="CommitAttachment.Related"/>. The attached files must be in the store.</summary>
    internal RelatedModels? Read(ModelContent torrent, string model, Manifest manifest) => Read(
        model, manifest.Files, torrent.Entry.FirstCommit.Related ?? RelatedModels.None,
        stored.Open(torrent.Entry, torrent.Manifest));

    /// <summary>
    /// Returns null if the commit needs the same as its entry. <paramref name="read"/> returns null for a file of the
    /// torrent that this node does not store. The entry then supplies the components that no other file names.
    /// </summary>
    internal static RelatedModels? Read(
        string model, IReadOnlyList<ManifestFile> files, RelatedModels entry, Func<ManifestFile, byte[]?> read)
    {
        var reader = new RelatedModelsReader(model, [.. files.Select(file => file.Path)]);
        var small = files.Where(file => file.Bytes is > 0 and <= RelatedModelsReader.MaxBytes)
            .ToDictionary(file => file.Path);
        // A GGUF header is part of the weights, so the entry knows what it says.
        var isComplete = reader.GgufPath is null;
        foreach (var path in reader.ConfigPaths.Where(small.ContainsKey))
        {
            if (read(small[path]) is { } config) reader.Read(path, config);
            else isComplete = false;
        }
        // An unread configuration may override the card.
        ModelCard? card = null;
        if (isComplete && small.Keys.FirstOrDefault(ModelCardReader.IsCard) is { } cardPath)
        {
            if (read(small[cardPath]) is { } text) card = ModelCard.Read(text);
            else isComplete = false;
        }
        var found = reader.Build(card).Required;
        var parts = found.SelectMany(needed => needed.Parts).ToHashSet();
        var inherited = entry.Required.Where(needed => !isComplete && !parts.IsSupersetOf(needed.Parts));
        var related = RelatedModels.Create(inherited.UnionBy(found, needed => needed.Reference), []);
        return related.FormatRequired() == entry.FormatRequired() ? null : related;
    }
}
