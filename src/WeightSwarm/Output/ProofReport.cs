using System.Globalization;
using System.Text.Json;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>What binds a model to a commit, in sentences and as JSON.</summary>
internal static class ProofReport
{
    /// <summary>An object "proof"; null where there is none that holds.</summary>
    public static void WriteObject(Utf8JsonWriter json, ProofInfo? proof)
    {
        if (proof is null || proof.Problem.Length > 0)
        {
            json.WriteNull("proof");
            return;
        }
        json.WriteStartObject("proof");
        json.WriteString("commit", proof.Commit);
        json.WriteString("title", proof.Title);
        json.WriteString("author", proof.Author);
        json.WriteTime("authored_at", proof.AuthoredMs);
        json.WriteString("committer", proof.Committer);
        json.WriteTime("committed_at", proof.CommittedMs);
        json.WriteBoolean("signed", proof.Signed);
        json.WriteNumber("parents", proof.Parents);
        json.WriteNumber("files", proof.Files);
        json.WriteNumber("bytes", proof.Bytes);
        json.WriteNumber("files_by_sha256", proof.FilesBySha256);
        json.WriteNumber("bytes_by_sha256", proof.BytesBySha256);
        json.WriteNumber("files_compared", proof.FilesCompared);
        json.WriteNumber("bytes_compared", proof.BytesCompared);
        json.WriteEndObject();
    }

    /// <summary>The chain from the commit to the bytes, and what a reader can do with it.</summary>
    public static void Write(TextOutput text, ModelInfo model, ProofInfo proof)
    {
        text.Line($"The files of {model.Name} are those of this commit. Checked offline, now.");
        text.Line();
        text.Fact("Commit", proof.Commit);
        if (proof.Title.Length > 0) text.Fact("Title", proof.Title);
        text.Fact("Committed", By(proof.Committer, proof.CommittedMs));
        if (proof.Author != proof.Committer) text.Fact("Written", By(proof.Author, proof.AuthoredMs));
        text.Fact("Signature", proof.Signed ? "there is one; git can check it with the signer's key" : "none");
        text.Fact("Binds", $"{Plural.Format(proof.Files, "file")}, {ByteSize.FormatCompact(proof.Bytes)}: "
            + $"{proof.FilesBySha256} by SHA-256, {proof.Files - proof.FilesBySha256} by git's own hash");
        text.Fact("Compared", Compared(proof));
        text.Line();
        text.Line(
            "Only the commit's id says whose model it is: compare it with one that you have from elsewhere, such as a "
            + "paper, a model card that names it, or an archived page of the model's history.");
    }

    /// <summary>One sentence for files that were compared; empty where nobody kept a proof.</summary>
    /// <param name="files">How the sentence begins.</param>
    /// <param name="proof">What was found.</param>
    public static string Sentence(string files, ProofInfo? proof) =>
        proof is null ? ""
        : proof.Problem.Length > 0 ? $"Not proven to be the original: {proof.Problem}."
        : $"{files} are files of the commit {proof.Commit}: checked offline.";

    private static string By(string name, ulong unixMs) => (unixMs == 0 ? "at no known time" : DateTimeOffset
        .FromUnixTimeMilliseconds((long)unixMs).ToString("d MMMM yyyy", CultureInfo.InvariantCulture))
        + $", by {(name.Length == 0 ? "nobody who is named" : name)}";

    private static string Compared(ProofInfo proof)
    {
        var small = proof.Files - proof.FilesBySha256;
        var now = proof.FilesCompared == 0 ? "no bytes now"
            : $"now, the bytes of {Plural.Format(proof.FilesCompared, "file")}, " +
                $"{ByteSize.FormatCompact(proof.BytesCompared)}";
        if (proof.FilesCompared < small) now += $"; not here whole: {small - proof.FilesCompared}";
        return proof.FilesBySha256 == 0 ? now
            : $"{now}; those with a SHA-256 are compared by every 'restore', and by 'restore --verify'";
    }
}
