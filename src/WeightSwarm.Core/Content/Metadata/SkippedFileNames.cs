using System.Collections.Frozen;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>The reason a file or folder is not treated as part of a model.</summary>
public enum FileSkipReason
{
    /// <summary>Junk created by an operating system, editor or downloader.</summary>
    Junk,
    /// <summary>The file looks like a key, a password or an access token.</summary>
    Secret,
    /// <summary>The user excluded the file.</summary>
    Excluded,
}

/// <summary>
/// Recognises names of files and folders that do not belong to a model. Ignores case, which varies on Windows and
/// macOS. <c>.gitattributes</c> is the only dotfile that belongs to a model: every Hugging Face repository has it, and
/// so do catalogued models.
/// </summary>
internal static class SkippedFileNames
{
    // ".pad" is not skipped: torrents keep padding there, so a model with such a folder must be rejected explicitly.
    private static readonly FrozenSet<string> _allowedDotfiles = CreateSet(".gitattributes", ".pad");

    private static readonly FrozenSet<string> _junk = CreateSet(
        "Thumbs.db", "ehthumbs.db", "ehthumbs_vista.db", "desktop.ini", "Icon\r", "__MACOSX",
        "lost+found", "$RECYCLE.BIN", "RECYCLER", "System Volume Information",
        "@eaDir", "@Recycle", "@Recently-Snapshot", "#recycle", "#snapshot",
        "__pycache__", "CACHEDIR.TAG", "huggingface-metadata.txt");

    private static readonly string[] _junkSuffixes =
        ["~", ".swp", ".swo", ".swn", ".swx", ".pyc", ":Zone.Identifier", ":Zone.Identifier:$DATA"];

    private static readonly FrozenSet<string> _secrets = CreateSet(
        ".netrc", "_netrc", ".ssh", ".gnupg", ".aws", ".azure", ".kube", ".kaggle", "kaggle.json", ".git-credentials",
        ".npmrc", ".pypirc", ".pgpass", ".htpasswd", ".vault-token", "credentials.json", "client_secret.json",
        "service_account.json", "service-account.json", "secrets.json", "secrets.toml", "secrets.yaml", "secrets.yml",
        "hf_token", "hf_token.txt", "stored_tokens");

    private static readonly string[] _secretSuffixes =
        [".pem", ".key", ".ppk", ".p12", ".pfx", ".jks", ".keystore", ".kdbx"];

    /// <summary>Returns why a file or folder with this name is skipped, or null if it may belong to a model.</summary>
    public static FileSkipReason? GetSkipReason(string name) =>
        IsSecret(name) ? FileSkipReason.Secret : IsJunk(name) ? FileSkipReason.Junk : null;

    private static bool IsSecret(string name) =>
        _secrets.Contains(name) || HasPrefix(name, ".env") || EndsWithAny(name, _secretSuffixes) || IsSshKey(name);

    private static bool IsJunk(string name) =>
        name.StartsWith('.') ? !_allowedDotfiles.Contains(name)
        : _junk.Contains(name) || EndsWithAny(name, _junkSuffixes) ||
            HasPrefix(name, "~$") || HasPrefix(name, "_____padding_file_") ||
            (name.Length > 2 && name[0] == '#' && name[^1] == '#');

    /// <summary>
    /// Matches ssh-keygen's names: id_rsa, id_ed25519.pub, id_ecdsa_sk, id_work. Other files with that prefix, such as
    /// id_to_label.json, have a different extension.
    /// </summary>
    private static bool IsSshKey(string name)
    {
        if (!HasPrefix(name, "id_")) return false;
        var dot = name.IndexOf('.', StringComparison.Ordinal);
        return dot < 0 || HasPrefix(name, "id_rsa") || HasPrefix(name, "id_dsa") || HasPrefix(name, "id_ecdsa") ||
            HasPrefix(name, "id_ed25519") || EndsWithAny(name, [".pub", ".bak", ".old"]);
    }

    private static bool HasPrefix(string name, string prefix) =>
        name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase);

    private static bool EndsWithAny(string name, string[] suffixes) =>
        suffixes.Any(
            suffix => name.Length > suffix.Length && name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase));

    private static FrozenSet<string> CreateSet(params string[] names) =>
        names.ToFrozenSet(StringComparer.OrdinalIgnoreCase);
}
