using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// The commit ID that clients see when main has files of several commits. Its 40 digits are 12 for the newest commit,
/// 16 for the set of files, and a checksum of 12, by which any node can tell it from a real commit.
/// </summary>
public static class SubstituteCommitId
{
    private const int CommitDigits = 12, FileDigits = 16, ChecksumDigits = 12;

    /// <summary>Returns the ID for a commit that is served with these files, given in ordinal order of path.</summary>
    public static string Create(string commit, IEnumerable<ManifestFile> files) => AddChecksum(
        GetPrefix(commit) + Hash(string.Concat(files.Select(file => $"{file.Sha256} {file.Path}\n")))[..FileDigits]);

    /// <summary>Returns the ID for a cached commit or substitute with further files, given a list of all.</summary>
    public static string Extend(string id, string fileList) =>
        AddChecksum((HasChecksum(id) ? id[..CommitDigits] : GetPrefix(id)) + Hash(fileList)[..FileDigits]);

    /// <summary>Returns the digits with which all substitutes for a commit start.</summary>
    public static string GetPrefix(string commit) => Hash($"main {commit}")[..CommitDigits];

    /// <summary>Whether an ID is a substitute. One from version 0.5 is known only to <see cref="StandsFor"/>.</summary>
    public static bool HasChecksum(string id) => ModelName.IsCommit(id) && id == AddChecksum(id[..^ChecksumDigits]);

    /// <summary>Whether an ID of any version, or up to its first 12 digits, is a substitute for a commit.</summary>
    public static bool StandsFor(string id, string commit) =>
        Hash($"main {commit}").StartsWith(HasChecksum(id) ? id[..CommitDigits] : id, StringComparison.Ordinal);

    private static string AddChecksum(string digits) => digits + Hash($"substitute {digits}")[..ChecksumDigits];

    private static string Hash(string text) => $"{Hash256.Compute(Encoding.UTF8.GetBytes(text))}";
}
