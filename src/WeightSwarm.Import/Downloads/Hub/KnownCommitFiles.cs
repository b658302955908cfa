using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Recognises a hub's files among those of an entry's commits, so that none is downloaded twice. For a small file the
/// hub lists only a Git id, which a commit proof or the local file links to its SHA-256.
/// </summary>
internal sealed class KnownCommitFiles
{
    private readonly ILookup<long, ManifestFile> _bySize;
    private readonly HashSet<ManifestFile> _inTorrent;
    private readonly Dictionary<Hash256, string> _gitIds = [], _claimedIds = [];
    private readonly ContentAddressedStore _store;
    private readonly Func<ManifestFile, string?> _getPath;

    /// <summary><paramref name="getPath"/> locates the torrent's files on this node.</summary>
    public KnownCommitFiles(ModelContent torrent, ContentAddressedStore store, Func<ManifestFile, string?> getPath)
    {
        var entry = torrent.Entry;
        (_store, _getPath, _inTorrent) = (store, getPath, [.. torrent.Manifest.Files]);
        _bySize = entry.Attachments.SelectMany(commit => store.Attachments.ReadManifest(entry, commit)?.Files ?? [])
            .Union(_inTorrent).ToLookup(file => file.Bytes);
        if (entry.ProofHash is not { } hash || store.Read(hash).Bytes is not { } proof) return;
        var proved = CommitProofProvider.Check(proof, entry.Revision, torrent.Manifest).Proof?.Chain.Files ?? [];
        foreach (var file in proved.Where(file => !file.IsPointer)) _claimedIds[file.File.Sha256] = file.Id;
    }

    /// <summary>Describes a file that the torrent or the store has; null if it must be downloaded.</summary>
    public ManifestFile? Find(HubFile wanted)
    {
        foreach (var known in _bySize[wanted.Bytes])
        {
            var file = known with { Path = wanted.Path };
            if (!_inTorrent.Contains(file) && _store.GetSize(file.Sha256) is null) continue;
            if (wanted.Sha256.Length > 0 ? wanted.Sha256 == $"{file.Sha256}" : wanted.GitId == FindGitId(file))
                return file;
        }
        return null;
    }

    private string? FindGitId(ManifestFile file)
    {
        if (_gitIds.TryGetValue(file.Sha256, out var known)) return known;
        // The contents come first, because the entry's file may contradict its proof.
        if ((_store.Attachments.FindPath(file) ?? _getPath(file)) is not { } path
            || DiskFiles.TryRead(path, CommitAttachment.MaxFileBytes) is not { } bytes
            || Hash256.Compute(bytes) != file.Sha256) return _claimedIds.GetValueOrDefault(file.Sha256);
        return _gitIds[file.Sha256] = GitObject.ComputeId("blob", bytes);
    }
}
