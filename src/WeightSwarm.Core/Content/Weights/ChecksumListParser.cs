using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Weights;

/// <summary>A hash that a download program or a publisher recorded for a file.</summary>
/// <param name="Hex">Lower case. Its length gives the algorithm: MD5, SHA-1, SHA-256 or SHA-512.</param>
/// <param name="Source">Where it is recorded, as a phrase to follow "the checksum in".</param>
public sealed record FileChecksum(string Hex, string Source)
{
    /// <summary>Whether this is the git object id of the content or of its LFS pointer.</summary>
    public bool IsGitId { get; init; }

    /// <summary>Whether a mismatch may be intended, so that it is only a warning.</summary>
    public bool IsAdvisory { get; init; }

    /// <summary>Parses a Hugging Face ETag, which is a SHA-256 or a git object id; null for other text.</summary>
    public static FileChecksum? FromEtag(string etag, string source) =>
        etag.Length is 40 or 64 && etag.All(char.IsAsciiHexDigitLower)
            ? new FileChecksum(etag, source) { IsGitId = etag.Length == 40 } : null;
}

/// <summary>Parses the output of md5sum(1) and its siblings, such as Meta's checklist.chk or SHA256SUMS.</summary>
public static partial class ChecksumListParser
{
    /// <summary>Maximum size of a list, in bytes.</summary>
    public const int MaxBytes = 32 << 20;

    /// <summary>Whether a relative path has a name that is used for checksum lists.</summary>
    public static bool IsList(string path) => NameRegex().IsMatch(ModelPath.GetFileName(path));

    /// <summary>
    /// Returns the listed files, relative to the model like <paramref name="path"/>. Ignores lines in other formats and
    /// paths that leave the list's folder.
    /// </summary>
    public static IEnumerable<(string Path, FileChecksum Checksum)> Parse(string path, byte[] content)
    {
        foreach (var line in TextDecoder.ReadLines(content).Select(line => line.Trim()))
        {
            if (line.Length > 2 * ModelPath.MaxPathBytes || LineRegex().Match(line) is not { Success: true } match
                || match.Groups["hash"].Length is not (32 or 40 or 64 or 128)) continue;
            // FILE.sha256 may contain only the hash.
            var name = match.Groups["name"] is { Success: true } named
                ? named.Value.Replace('\\', '/') : Path.GetFileNameWithoutExtension(path);
            var listed = ModelPath.GetFolder(path) + (name is ['.', '/', .. var rest] ? rest : name);
            // `sha256sum * >SHA256SUMS` can include the unfinished list itself.
            if (listed != path && ModelPath.Validate(listed) is null)
                yield return (listed, new FileChecksum(match.Groups["hash"].Value.ToLowerInvariant(), $"'{path}'"));
        }
    }

    // Mistral's torrents have RELEASE, and text-generation-webui writes huggingface-metadata.txt.
    [GeneratedRegex(
        @"(^|[-_.])((md5|sha(1|256|512))(sums?)?|checksums?)(\.txt)?$|\.chk$|^(RELEASE|huggingface-metadata\.txt)$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex NameRegex();

    [GeneratedRegex(
        @"^(?<hash>[0-9a-fA-F]+)([ \t]+\*?(?<name>.+))?$"
        + @"|^(MD5|SHA1|SHA(2-)?(256|512)) ?\((?<name>.+)\) ?= (?<hash>[0-9a-fA-F]+)$")]
    private static partial Regex LineRegex();
}
