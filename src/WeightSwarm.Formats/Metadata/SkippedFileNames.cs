using System.Collections.Frozen;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Formats.Metadata;

/// <summary>The reason a file or folder is not treated as part of a model.</summary>
public enum FileSkipReason
{
    /// <summary>Junk created by an operating system, editor or downloader.</summary>
    Junk,
    /// <summary>The file looks like a key, a password or an access token.</summary>
    Secret,
    /// <summary>The user excluded the file.</summary>
    Excluded,
    /// <summary>The file is the publisher's, but a model cannot hold its name.</summary>
    Unusable,
    /// <summary>The file is only the Git LFS pointer to a file that the model does not need.</summary>
    LfsPointer,
}

/// <summary>
/// Recognises the names of known junk and of credential stores. Other hidden files may belong to a model, as PyTorch's
/// <c>.metadata</c> and zarr's <c>.zarray</c> do. Ignores case, which varies on Windows and macOS.
/// </summary>
internal static class SkippedFileNames
{
    // An 8,192-bit RSA key is smaller. A larger file named "attention.key" is a tensor.
    private const int MaxKeyBytes = 8 << 10;

    private static readonly FrozenSet<string> _junk = CreateSet(
        // Operating systems, NAS and synchronisation programs.
        "Thumbs.db", "ehthumbs.db", "ehthumbs_vista.db", "desktop.ini", "Icon\r", "__MACOSX", ".DS_Store", ".localized",
        ".Spotlight-V100", ".fseventsd", ".TemporaryItems", ".DocumentRevisions-V100", ".VolumeIcon.icns", ".apdisk",
        ".metadata_never_index", ".directory", ".nomedia", ".thumbnails", "lost+found", "$RECYCLE.BIN", "RECYCLER",
        "System Volume Information", "@eaDir", "@Recycle", "@Recently-Snapshot", "#recycle", "#snapshot", ".recycle",
        ".snapshot", ".snapshots", ".zfs", ".stfolder", ".stignore", ".stversions", ".rsync-partial",
        // Version control, editors and Python.
        ".hg", ".svn", ".bzr", ".jj", ".dvc", ".lfsconfig", ".keep", ".dockerignore", ".editorconfig", ".idea", ".vs",
        ".vscode", "__pycache__", ".ipynb_checkpoints", ".mypy_cache", ".pytest_cache", ".ruff_cache", ".venv", ".tox",
        ".conda", ".python-version", ".gradio", ".wandb",
        // Download programs.
        ".cache", "CACHEDIR.TAG", ".huggingface", "huggingface-metadata.txt", ".hfd", ".lock", ".locks", ".no_exist",
        ".mdl", ".msc", ".mv", ".tmp", ".unwanted");

    private static readonly string[] _junkPrefixes =
    [
        "._", ".#", ".~", ".@", "~$", ".git", ".Apple", ".com.apple.", ".Trash", ".nfs", ".smbdelete", ".fuse_hidden",
        ".goutputstream-", ".dropbox", ".sync", ".Synology", ".weightswarm", "_____padding_file_",
    ];

    private static readonly string[] _junkSuffixes =
        ["~", ".swp", ".swo", ".swn", ".swx", ".pyc", ":Zone.Identifier", ":Zone.Identifier:$DATA"];

    private static readonly FrozenSet<string> _secrets = CreateSet(
        "_netrc", ".ssh", ".gnupg", ".aws", ".azure", ".kube", ".kaggle", ".docker", ".config", ".local", ".pki",
        ".gsutil", ".boto", ".s3cfg", ".oci", ".m2", ".cargo", ".terraform", ".streamlit", ".jupyter", ".ipython",
        ".modelscope", ".ollama", ".mozilla", ".thunderbird", ".pgpass", ".my.cnf", ".htpasswd", ".Xauthority",
        ".viminfo", ".zshenv", ".zprofile", ".direnv", ".dockercfg", ".databrickscfg", ".comet.config", ".rclone.conf",
        "kaggle.json", "credentials.json", "client_secret.json", "service_account.json", "service-account.json",
        "secrets.json", "secrets.toml", "secrets.yaml", "secrets.yml", "hf_token", "hf_token.txt", "stored_tokens");

    // Words in a hidden name, as in .git-credentials, .bash_history and .openai_key.
    private static readonly FrozenSet<string> _secretWords = CreateSet(
        "env", "secret", "secrets", "token", "tokens", "key", "keys", "apikey", "auth", "credentials", "creds", "pass",
        "passwd", "password", "passwords", "cookies", "private", "history", "profile");

    // SSH keys with other names, and PEM files, are recognised by their content.
    private static readonly string[] _secretPrefixes = [".env", "id_rsa", "id_dsa", "id_ecdsa", "id_ed25519"];
    private static readonly string[] _keyStoreSuffixes = [".ppk", ".p12", ".pfx", ".jks", ".keystore", ".kdbx"];

    /// <summary>
    /// Returns why a file or folder with this name is skipped, or null if it may belong to a model.
    /// <paramref name="bytes"/> is a file's size, and null for a folder.
    /// </summary>
    public static FileSkipReason? GetSkipReason(string name, long? bytes) =>
        IsSecret(name, bytes) ? FileSkipReason.Secret : IsJunk(name) ? FileSkipReason.Junk : null;

    /// <summary>Whether a name starts with a dot, except for the file that every Hugging Face repository has.</summary>
    public static bool IsHidden(string name) =>
        name.StartsWith('.') && !name.Equals(".gitattributes", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a file has the extension of a binary or encrypted container for keys.</summary>
    public static bool IsKeyStore(string name) => EndsWithAny(name, _keyStoreSuffixes);

    private static bool IsSecret(string name, long? bytes) =>
        _secrets.Contains(name) || _secretPrefixes.Any(prefix => HasPrefix(name, prefix))
        || (bytes is not null && IsKeyStore(name))
        || (bytes <= MaxKeyBytes && EndsWithAny(name, [".key"]))
        // Settings such as .netrc, .npmrc and .bashrc often hold a token.
        || (name is ['.', not '_', ..] && name.Split('.', '_', '-') is var words
            && (words.Any(_secretWords.Contains) || EndsWithAny(words[1], ["rc"])));

    private static bool IsJunk(string name)
    {
        if (name.StartsWith('.') && !IsHidden(name)) return false;
        var hasJunkName = _junk.Contains(name) || _junkPrefixes.Any(prefix => HasPrefix(name, prefix))
            || EndsWithAny(name, _junkSuffixes) || name is ['#', _, .., '#'];
        if (hasJunkName) return true;
        return IsHidden(name) && PartialDownloadFile.Parse(name, _ => true) is not null;
    }

    private static bool HasPrefix(string name, string prefix) =>
        name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase);

    private static bool EndsWithAny(string name, string[] suffixes) =>
        suffixes.Any(
            suffix => name.Length > suffix.Length && name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase));

    private static FrozenSet<string> CreateSet(params string[] names) =>
        names.ToFrozenSet(StringComparer.OrdinalIgnoreCase);
}
