namespace WeightSwarm.Core.Content.Metadata;

/// <summary>
/// Finds access tokens and private keys in the bytes of a small file by their fixed forms. Zero bytes are passed over,
/// so that text in UTF-16, as Windows writes it, is read as well.
/// </summary>
public static class SecretText
{
    /// <summary>Files up to this size, bytes, are worth a search: a larger one is hardly a text with a token.</summary>
    public const int MaxSearchedBytes = 4 << 20;

    private const int ShortestToken = 30;

    /// <summary>What was found, in words that follow the file's name; null for nothing.</summary>
    public static string? Find(ReadOnlySpan<byte> content)
    {
        if (content.Contains((byte)0)) content = WithoutZeros(content);
        if (HasToken(content, "hf_"u8) || HasToken(content, "api_org_"u8)) return "holds an access token of a hub";
        if (HasToken(content, "ghp_"u8) || HasToken(content, "github_pat_"u8)) return "holds an access token of GitHub";
        return HasPrivateKey(content) ? "holds a private key" : null;
    }

    private static bool HasToken(ReadOnlySpan<byte> text, ReadOnlySpan<byte> prefix)
    {
        var isInWord = false;
        while (text.IndexOf(prefix) is var at and >= 0)
        {
            var starts = at == 0 ? !isInWord : !IsWord(text[at - 1]);
            text = text[(at + prefix.Length)..];
            var length = 0;
            while (length < text.Length && IsWord(text[length])) length++;
            if (starts && length >= ShortestToken && !IsPlaceholder(text[..length])) return true;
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
            // "-----BEGIN OPENSSH PRIVATE KEY-----": one line.
            if (text[..Math.Min(text.Length, 60)].IndexOf("PRIVATE KEY"u8) >= 0) return true;
        }
        return false;
    }

    /// <summary>"hf_xxxxxxxx": what documentation writes for a token.</summary>
    private static bool IsPlaceholder(ReadOnlySpan<byte> token) => token.IndexOfAnyExcept((byte)'x', (byte)'X') < 0;

    private static bool IsWord(byte b) => char.IsAsciiLetterOrDigit((char)b) || b == '_';

    private static byte[] WithoutZeros(ReadOnlySpan<byte> content)
    {
        var kept = new byte[content.Length];
        var count = 0;
        foreach (var b in content)
            if (b != 0)
                kept[count++] = b;
        return kept[..count];
    }
}
