using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>The answers with which a <see cref="LyingHolder"/> passes other files off as a commit's.</summary>
internal sealed record ForgedCopy(CatalogueEntry Entry, byte[][] Contents)
{
    /// <summary>Has a node seed a folder, and describes it with the real commit's proof and SHA-256 values.</summary>
    public static async Task<ForgedCopy> SeedAsync(
        DaemonProcess forger, string folder, HubRepository commit, DaemonProcess honest)
    {
        await forger.AskAsync("add", folder, "--name", commit.Name, "--revision", commit.Commit, "--licence", "MIT");
        var scan = ModelFolderScanner.Run(folder, ModelFileFilter.Default, CancellationToken.None);
        var model = await new ModelHasher().HashAsync(scan, commit.Commit);
        var policy = new ReplicationPolicy(1, TimingProfile.Real, default, 1 << 30);
        var entry = model.CreateEntry(commit.Name, commit.Commit, "MIT", policy);
        // A proof has no SHA-256 of a small file, so a forger can list that of its own.
        var manifest = Manifest.FromFiles(model.Manifest.Files.Select(file =>
            commit.IsLarge(file.Path) ? file with { Sha256 = Hash256.Compute(commit.Read(file.Path)) } : file));
        var proof = ReadContents(honest)
            .Single(bytes => CommitProofProvider.Check(bytes, commit.Commit, manifest).Proof is not null);
        return new(
            entry with { ManifestHash = manifest.Hash, ProofHash = Hash256.Compute(proof) },
            [manifest.ToBytes().ToArray(), proof, .. ReadContents(forger)]);
    }

    private static IEnumerable<byte[]> ReadContents(DaemonProcess node) => Directory
        .GetFiles(Path.Combine(node.State, "content"), "*", SearchOption.AllDirectories)
        .Where(path => Hash256.TryParseHex(Path.GetFileName(path), out _)).Select(File.ReadAllBytes);
}
