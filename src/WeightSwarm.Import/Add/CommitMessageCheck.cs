using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Node.Catalogue.Provenance;

namespace WeightSwarm.Import.Add;

/// <summary>Scans a commit's message, which is published with the commit's proof.</summary>
internal static class CommitMessageCheck
{
    /// <summary>Returns the proof if it may be published.</summary>
    /// <exception cref="GitException">The message contains a secret.</exception>
    public static GitCommitProof Run(GitCommitProof proof) => SecretScanner.Find(proof.Commit.Span) is { } found
        ? throw new GitException($"the commit's message {found}") { IsFinal = true } : proof;
}
