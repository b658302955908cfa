using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// Scans a small file for access tokens and private keys in known formats. Zero bytes are skipped, so UTF-16 text as
/// written by Windows is scanned too.
/// </summary>
public static class SecretScanner
{
    /// <summary>Maximum size of a file worth scanning. Larger files are unlikely to be text with a token.</summary>
    public const int MaxSearchedBytes = 4 << 20;

    private const int MinTokenLength = 30;

    private static readonly string[] _loaderSuffixes = ["config.json", ".index.json"];
    private static readonly string[] _loaderFiles =
    [
        "added_tokens.json", "chat_template.json", "model_index.json", "modules.json", "special_tokens_map.json",
        "tekken.json", "tokenizer.json", "vocab.json",
    ];

    /// <summary>Returns a phrase such as "contains a private key" if the content has a secret, or else null.</summary>
    public static string? Find(ReadOnlySpan<byte> content)
    {
        if (content.Contains((byte)0)) content = RemoveZeros(content);
        if (HasToken(content, "hf_"u8) || HasToken(content, "api_org_"u8))
            return "contains a Hugging Face access token";
        if (HasToken(content, "ghp_"u8) || HasToken(content, "github_pat_"u8, hasUnderscores: true))
            return "contains a GitHub access token";
        return HasPrivateKey(content) ? "contains a private key" : null;
    }

    /// <summary>
    /// Whether a relative path is the model card, a licence or a file needed to load the model. A copy of a commit from
    /// which such a file was omitted because of a secret is incomplete.
    /// </summary>
    public static bool IsEssential(string path) =>
        _loaderSuffixes.Any(suffix => path.EndsWith(suffix, StringComparison.Ordinal))
        || _loaderFiles.Contains(ModelPath.GetFileName(path)) || CompanionFileFinder.IsDocument(path);

    // A token is one long run of letters and digits, unlike a name such as hf_llama3_8b_instruct_merged_step_2000.
    private static bool HasToken(ReadOnlySpan<byte> text, ReadOnlySpan<byte> prefix, bool hasUnderscores = false)
    {
        var isInWord = false;
        while (text.IndexOf(prefix) is var at and >= 0)
        {
            var starts = at == 0 ? !isInWord : !IsWordCharacter(text[at - 1]);
            text = text[(at + prefix.Length)..];
            var length = 0;
            while (length < text.Length && IsWordCharacter(text[length])) length++;
            var end = hasUnderscores ? -1 : text[..length].IndexOf((byte)'_');
            var token = text[..(end < 0 ? length : end)];
            if (starts && token.Length >= MinTokenLength && !IsPlaceholder(token)) return true;
            text = text[length..];
            isInWord = length > 0;
        }
        return false;
    }

    private static bool HasPrivateKey(ReadOnlySpan<byte> text)
    {
        while (text.IndexOf("-----BEGIN "u8) is var at and >= 0)
        {
            text = text[(at + 11)..];
            // Look only as far as one line, such as "-----BEGIN OPENSSH PRIVATE KEY-----".
            if (text[..Math.Min(text.Length, 60)].IndexOf("PRIVATE KEY"u8) >= 0) return true;
        }
        return false;
    }

    /// <summary>Matches documentation placeholders such as "hf_xxxxxxxx".</summary>
    private static bool IsPlaceholder(ReadOnlySpan<byte> token) => token.IndexOfAnyExcept((byte)'x', (byte)'X') < 0;

    private static bool IsWordCharacter(byte b) => char.IsAsciiLetterOrDigit((char)b) || b == '_';

    private static byte[] RemoveZeros(ReadOnlySpan<byte> content)
    {
        var kept = new byte[content.Length];
        var count = 0;
        foreach (var b in content)
            if (b != 0)
                kept[count++] = b;
        return kept[..count];
    }
}
