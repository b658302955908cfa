using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Rebuilds the commits that version 0.5 dropped from a disk's entry. It left their checksum lists and files behind.
/// Their branches are unknown, so none of them becomes main.
/// </summary>
internal static class DroppedCommitFinder
{
    private const string Prefix = DonationStructure.CommitChecksumsPrefix;

    /// <summary>Finds the commits in a recovery folder that the entry neither lists nor has withdrawn.</summary>
    public static IEnumerable<CommitAttachment> Find(string folder, CatalogueEntry entry, Func<Manifest?> readTorrent)
    {
        var known = entry.Commits.All.Select(RecoveryMetadataFiles.GetChecksumsName);
        var orphans = ListFiles(folder, $"{Prefix}*").ExceptBy(known, file => file.Name).ToList();
        if (orphans.Count == 0 || readTorrent() is not { } torrent) yield break;

        var (manifests, proofs) = ReadAttached(folder);
        foreach (var orphan in orphans)
        {
            var revision = orphan.Name[Prefix.Length..];
            var id = revision.Split('+')[0];
            if (!ModelName.IsCommit(id) || ModelName.ValidateRevision(revision) is not null) continue;
            var checksums = BoundedFileReader.TryRead(orphan.FullName, Manifest.MaxBytes) ?? [];
            if (!manifests.TryGetValue(Hash256.Compute(checksums), out var files)) continue;

            var writtenSeconds = new DateTimeOffset(orphan.LastWriteTimeUtc).ToUnixTimeSeconds();
            var addedMs = 1000 * Math.Clamp(writtenSeconds + 1, 0, uint.MaxValue);
            var commit = new CommitAttachment(
                entry.Model, revision, files.Hash, files.Bytes, files.Files.Length, addedMs)
            {
                ProofHash = proofs[id].Where(one => GitCommitProofVerifier.Verify(one.Proof, id, files).Chain != null)
                    .Select(one => (Hash256?)one.Hash).FirstOrDefault(),
                Aliases = ModelAliases.None.WithoutMain(),
            };
            var hasFiles = CommitAttachment.ListFiles(files, torrent)
                .All(file => File.Exists(Path.Combine(folder, CommitAttachment.GetFileName(file.Sha256))));
            if (hasFiles && files.Bytes > 0) yield return commit.WithImpliedHazards(files, torrent);
        }
    }

    /// <summary>Reads the manifests, by the hash of their checksum lists, and the proofs, by their commits.</summary>
    private static (Dictionary<Hash256, Manifest>, ILookup<string, (Hash256 Hash, GitCommitProof Proof)>) ReadAttached(
        string folder)
    {
        Dictionary<Hash256, Manifest> manifests = [];
        List<(Hash256 Hash, GitCommitProof Proof)> proofs = [];
        foreach (var file in ListFiles(folder, "attached-*"))
        {
            var bytes = BoundedFileReader.TryRead(file.FullName, GitCommitProof.MaxBytes) ?? [];
            var hash = Hash256.Compute(bytes);
            if (file.Name != CommitAttachment.GetFileName(hash)) continue;
            if (Manifest.Parse(bytes).Manifest is { } manifest)
                manifests[Hash256.Compute(RecoveryMetadataFiles.RenderChecksums(manifest))] = manifest;
            else if (GitCommitProof.Parse(bytes) is { Trees.IsEmpty: false } proof) proofs.Add((hash, proof));
        }
        return (manifests, proofs.ToLookup(one => GitObject.ComputeId("commit", one.Proof.Commit.Span)));
    }

    private static FileInfo[] ListFiles(string folder, string pattern)
    {
        try
        {
            return Directory.Exists(folder) ? new DirectoryInfo(folder).GetFiles(pattern) : [];
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return [];
        }
    }
}
