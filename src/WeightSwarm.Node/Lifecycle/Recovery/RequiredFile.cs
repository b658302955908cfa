using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>The kind of a <see cref="RequiredFile"/>.</summary>
public enum RequiredFileKind
{
    /// <summary>The hashes of the model's pieces.</summary>
    Torrent,
    /// <summary>The file list of a commit.</summary>
    Manifest,
    /// <summary>The Git objects that tie a commit to its files.</summary>
    Proof,
    /// <summary>A file in which an attached commit differs from the torrent.</summary>
    Attached,
}

/// <summary>
/// A file that a restore needs besides the weights and the entry. Whatever verifies, repairs or copies such files takes
/// them from <see cref="List"/>. <c>MaxBytes</c> is the exact size of a .torrent or an attached file.
/// </summary>
public sealed record RequiredFile(RequiredFileKind Kind, Hash256 Hash, long MaxBytes)
{
    /// <summary>The latest attached commit that needs the file; null if it belongs to the torrent.</summary>
    public CommitAttachment? Commit { get; private init; }

    /// <summary>Whether only history needs the file. A donated disk then has it only if there is spare space.</summary>
    public bool IsHistory => Commit is { IsHistory: true };

    /// <summary>The file's name in a model's recovery folder.</summary>
    public string Name => (Commit, Kind) switch
    {
        (null, RequiredFileKind.Torrent) => RecoveryMetadataFiles.Torrent,
        (null, RequiredFileKind.Manifest) => RecoveryMetadataFiles.Manifest,
        (null, RequiredFileKind.Proof) => RecoveryMetadataFiles.Proof,
        _ => CommitAttachment.GetFileName(Hash),
    };

    private string ModelPath { get; init; } = "";

    /// <summary>
    /// Lists a model's files, each once: the torrent's, and then each commit's, the latest first. The list is lazy, so
    /// the caller can repair a manifest before <paramref name="read"/> is asked for it. If that returns null, the
    /// attached files that the manifest names are left out.
    /// </summary>
    public static IEnumerable<RequiredFile> List(CatalogueEntry entry, Func<RequiredFile, byte[]?> read) =>
        ListWithRepeats(entry, read).DistinctBy(file => (file.Hash, file.Commit is null));

    /// <summary>Names the file for a message, such as "the proof of commit 0123456789ab".</summary>
    public string Describe()
    {
        var what = Kind switch
        {
            RequiredFileKind.Torrent => "the .torrent",
            RequiredFileKind.Manifest => "the file list",
            RequiredFileKind.Proof => "the proof",
            _ => $"'{PlainText.Sanitise(ModelPath)}'",
        };
        return Commit is null ? what : $"{what} of commit {Commit.Revision[..12]}";
    }

    private static IEnumerable<RequiredFile> ListWithRepeats(CatalogueEntry entry, Func<RequiredFile, byte[]?> read)
    {
        var manifest = new RequiredFile(RequiredFileKind.Manifest, entry.ManifestHash, Manifest.MaxBytes);
        yield return new(RequiredFileKind.Torrent, entry.MetainfoHash, entry.MetainfoBytes);
        yield return manifest;
        if (entry.ProofHash is { } proof) yield return new(RequiredFileKind.Proof, proof, GitCommitProof.MaxBytes);
        if (entry.Attachments.IsEmpty) yield break;

        var inTorrent = read(manifest) is { } bytes ? Manifest.Parse(bytes).Manifest : null;
        foreach (var commit in entry.Attachments.Reverse())
        {
            var listing = manifest with { Hash = commit.ManifestHash, Commit = commit };
            yield return listing;
            if (inTorrent is not null && read(listing) is { } own && commit.ParseManifest(own, inTorrent) is { } files)
                foreach (var file in CommitAttachment.ListFiles(files, inTorrent))
                    yield return new(RequiredFileKind.Attached, file.Sha256, file.Bytes)
                    {
                        Commit = commit,
                        ModelPath = file.Path,
                    };
            if (commit.ProofHash is { } hash)
                yield return new(RequiredFileKind.Proof, hash, GitCommitProof.MaxBytes) { Commit = commit };
        }
    }
}
