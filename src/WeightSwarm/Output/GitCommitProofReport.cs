using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the proof that a model's files match a git commit.</summary>
internal static class GitCommitProofReport
{
    /// <summary>Returns the proof, or null if it does not prove that the files match the commit.</summary>
    public static ProofInfo? GetIfValid(ProofInfo? proof) => proof is { Problem.Length: 0 } ? proof : null;

    /// <summary>Whether a restored file contradicts the commit, or is only a Git LFS pointer.</summary>
    public static bool HasWrongFile(RestoreResult result) => result.Proof is { WrongFile: true, Problem.Length: > 0 };

    /// <summary>Adds such a file to the model's warnings, which <c>--json</c> shows too.</summary>
    public static void AddWarning(RestoreResult result)
    {
        if (HasWrongFile(result)) result.Model.Warnings.Add(result.Proof.Problem);
    }

    /// <summary>Writes the commit, the files it covers, and how to confirm it independently.</summary>
    public static void Write(TextOutput text, ModelInfo model, ProofInfo proof)
    {
        text.Line(proof.FilesCompared >= proof.Files
            ? $"The files of {model.Name} match the Git commit below (verified offline just now)."
            : $"The file list of {model.Name} matches the Git commit below. The contents of " +
                $"{Plural.Format(proof.Files - proof.FilesCompared, "file")} were not checked.");
        text.Line();
        text.Field("Commit", proof.Commit);
        if (proof.Title.Length > 0) text.Field("Title", proof.Title);
        text.Field("Committed", FormatAttribution(proof.Committer, proof.CommittedMs));
        if (proof.Author != proof.Committer) text.Field("Authored", FormatAttribution(proof.Author, proof.AuthoredMs));
        text.Field(
            "Signature", proof.Signed ? "the commit is signed; git can verify it with the signer's key" : "none");
        text.Field("Covers", $"{Plural.Format(proof.Files, "file")}, {ByteSize.FormatCompact(proof.Bytes)}: " +
            $"{proof.FilesBySha256} identified by SHA-256, {proof.Files - proof.FilesBySha256} by git's own hash");
        text.Field("Compared", FormatCompared(proof));
        text.Line();
        text.Line(
            "Only the commit id establishes where this model came from: compare it with an independent source, such " +
            "as a paper, a model card that cites it, or an archived page of the model's history.");
    }

    /// <summary>
    /// Formats a sentence on whether <paramref name="files"/> match the git commit; empty without a proof.
    /// </summary>
    public static string FormatResult(string files, ProofInfo? proof) =>
        proof is null ? ""
        : proof.Problem.Length > 0 ? $"The files are not proven to match the original commit: {proof.Problem}."
        : $"{files} match commit {proof.Commit} (verified offline).";

    private static string FormatAttribution(string name, ulong unixMs) => (unixMs == 0 ? "date unknown" : DateTimeOffset
        .FromUnixTimeMilliseconds((long)unixMs).ToString("d MMMM yyyy", CultureInfo.InvariantCulture))
        + $", by {(name.Length == 0 ? "an unnamed author" : name)}";

    private static string FormatCompared(ProofInfo proof)
    {
        var small = proof.Files - proof.FilesBySha256;
        var summary = proof.FilesCompared == 0 ? "no file contents"
            : $"the contents of {Plural.Format(proof.FilesCompared, "file")}, " +
                $"{ByteSize.FormatCompact(proof.BytesCompared)}";
        if (proof.FilesCompared < small)
            summary += $"; skipped {Plural.Format(small - proof.FilesCompared, "file")} not fully stored on this node";
        return proof.FilesBySha256 == 0 ? summary
            : $"{summary}; 'restore' and 'restore --verify' check the files that have a SHA-256";
    }
}
