using System.Text.RegularExpressions;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// Scans a small file for access tokens, passwords and private keys in known formats, and ignores the placeholders of
/// documentation. Zero bytes are skipped, so UTF-16 text as written by Windows is scanned too. Every repetition in a
/// pattern is bounded, so the time is linear in the file's size.
/// </summary>
public static partial class SecretScanner
{
    /// <summary>Maximum size of a file worth scanning. Larger files are unlikely to be text with a token.</summary>
    public const int MaxSearchedBytes = 4 << 20;

    // Between a setting's name and its value, also inside a JSON string.
    private const string Is = """[\\"' \t]{0,4}[:=][\\"' \t]{0,8}""";

    // Brackets and braces belong to templates, and the other signs end a URL in running text.
    private const string InUrl = """^\s/?#@"'`\\<>{}\[\]()|,;""";

    private static readonly (string Name, Regex Pattern)[] _formats =
    [
        // A token is one long run of letters and digits, unlike a name such as hf_llama3_8b_instruct_merged_step_2000.
        Token("a Hugging Face access token", "hf_", "[A-Za-z0-9]{30}"),
        Token("a Hugging Face access token", "api_org_", "[A-Za-z0-9]{30}"),
        Token("a GitHub access token", "gh[pousr]_", "[A-Za-z0-9]{30}"),
        Token("a GitHub access token", "github_pat_", @"\w{30}"),
        Token("a GitLab access token", "gl(pat|dt|rt|ptt)-", @"[\w-]{20}"),
        // The letters of a peptide's sequence are not a key.
        Token("an AWS access key", "AKIA", @"(?![AC-IK-NP-TVWY]{16})[A-Z0-9]{16}\b"),
        Setting("an AWS access key", $"secret_?access_?key{Is}", "[A-Za-z0-9+/]{40}"),
        Token("a Google API key", "AIza", @"[\w-]{35}(?![\w+/=-])"),
        Token("a Google OAuth secret", "GOCSPX-", @"[\w-]{28}"),
        Token("a Google OAuth secret", @"ya29\.", @"[\w-]{50}"),
        // The storage emulator has a fixed key, which is in its documentation.
        Setting("an Azure key", "Key=(?<=(Account|SharedAccess)Key=)", "(?!Eby8vdM02xNO)[A-Za-z0-9+/]{43}"),
        Token("an Anthropic API key", "sk-ant-", @"[\w-]{32}"),
        Token("an OpenAI API key", "sk-(proj|svcacct|admin)-", @"[\w-]{32}"),
        Token("an API key", "sk-(or-v1-)?", "[A-Za-z0-9]{32}"),
        Token("a Slack token", "xox[abeprs]-", @"\d{1,16}-[A-Za-z0-9-]{20}"),
        Token("a Slack webhook", @"hooks\.slack\.com/services/", @"T\w{8,12}/B\w{8,12}/\w{20}"),
        Token("a Stripe key", "[sr]k_live_", "[A-Za-z0-9]{24}"),
        Token("a Weights & Biases API key", "wandb_v1_", @"\w{40}"),
        Setting("a Weights & Biases API key", $@"wandb(\.login\(|_)(key|token){Is}", "[0-9a-f]{40}"),
        Token("a Groq API key", "gsk_", "[A-Za-z0-9]{48}"),
        Token("a Replicate API token", "r8_", "[A-Za-z0-9]{37}"),
        Token("an NVIDIA API key", "nvapi-", @"[\w-]{60}"),
        Token("an npm access token", "npm_", "[A-Za-z0-9]{36}"),
        Token("a PyPI access token", "pypi-AgE", @"[\w-]{50}"),
        // Many services have keys without a prefix.
        Setting("an API key", $"api[_-]?key{Is}", @"(?=[a-z]{0,31}\d)[a-z0-9]{32}"),
    ];

    /// <summary>
    /// Decides whether a file with this relative path is left out of a model, wherever it comes from. Returns a phrase
    /// such as "contains a private key", or else null.
    /// </summary>
    public static string? Find(string path, ReadOnlySpan<byte> content)
    {
        if (content.Length is 0 or > MaxSearchedBytes) return null;
        if (Find(content) is { } secret) return secret;
        if (SkippedFileNames.IsKeyStore(path)) return "is a key store";
        // A name alone proves nothing in a publisher's commit, where attention.key may be a tensor.
        var isSuspect = ModelFileFilter.IsSecret(path, content.Length);
        return isSuspect && HasPassword(CredentialRegex(), Decode(content)) ? "contains a password or key" : null;
    }

    /// <summary>Returns a phrase such as "contains a private key" if the content has a secret, or else null.</summary>
    public static string? Find(ReadOnlySpan<byte> content)
    {
        var text = Decode(content);
        foreach (var (name, pattern) in _formats)
            if (pattern.Matches(text).Any(match => !PlaceholderRegex().IsMatch(match.Groups["secret"].ValueSpan)))
                return $"contains {name}";
        if (PrivateKeyRegex().IsMatch(text)) return "contains a private key";
        return HasPassword(UrlPasswordRegex(), text) ? "contains a password in a URL" : null;
    }

    /// <summary>Describes a token that starts a word. It may follow an escaped line break, as in a notebook.</summary>
    private static (string, Regex) Token(string name, string prefix, string secret) =>
        (name, new($@"{prefix}(?<=(^|[^A-Za-z0-9_]|\\[nrt]){prefix})(?<secret>{secret})"));

    private static (string, Regex) Setting(string name, string prefix, string secret) =>
        (name, new($"{prefix}(?<secret>{secret})", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant));

    private static bool HasPassword(Regex pattern, string text) => pattern.Matches(text).Any(match =>
        match.Groups["secret"].Value is var password && password != match.Groups["user"].Value
        && !PlaceholderRegex().IsMatch(password) && !PasswordPlaceholderRegex().IsMatch(password));

    // Other bytes become '?', so that \w and \d match only ASCII.
    private static string Decode(ReadOnlySpan<byte> content) =>
        Encoding.ASCII.GetString(content).Replace("\0", "", StringComparison.Ordinal);

    [GeneratedRegex("example|your|placeholder|redacted|xxxxxx|00000000", RegexOptions.IgnoreCase)]
    private static partial Regex PlaceholderRegex();

    // A variable, a mask, or a word for what belongs there.
    [GeneratedRegex(
        @"^([$%*.]|x+$|(true|false|none|null|changeme|bar)$|[a-z_-]*(pass|pwd|secret|token|key)[a-z_-]*(123)?$)",
        RegexOptions.IgnoreCase)]
    private static partial Regex PasswordPlaceholderRegex();

    // A container image has the same form, in docker://NAME:TAG@sha256:DIGEST.
    [GeneratedRegex($@"://(?<user>[{InUrl}:]{{0,64}}):(?<secret>[{InUrl}]{{3,128}})@(?!sha256:)[\w\[]")]
    private static partial Regex UrlPasswordRegex();

    // Documentation and parsers have the first line without a key after it.
    [GeneratedRegex(
        @"-----BEGIN [A-Z0-9 ]{0,30}PRIVATE KEY( BLOCK)?-----(?>(\s|\\{1,2}[nr]|""\s{1,80}""){0,40})" +
        @"(?![\w+/]{0,64}(\.\.\.|(?i:your|xxxxxx)))([\w+/]|$)")]
    private static partial Regex PrivateKeyRegex();

    // The form without a sign is that of .netrc.
    [GeneratedRegex(
        $@"((pass|passwd|password|pwd|secret|token|key|auth){Is}|password[ \t]{{1,8}})" +
        """(?<secret>[^\s"'<{\[(=][^\s"']{3,127})""",
        RegexOptions.IgnoreCase)]
    private static partial Regex CredentialRegex();
}
