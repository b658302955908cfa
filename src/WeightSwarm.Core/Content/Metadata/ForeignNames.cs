using System.Collections.Frozen;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>
/// Names that tell by themselves that a file or folder is no part of a model. Upper and lower case do not matter, since
/// Windows and macOS write some of them either way. <c>.gitattributes</c> is the one dotfile that belongs to a model:
/// every repository of a hub has it, and so do the models that are catalogued.
/// </summary>
internal static class ForeignNames
{
    // ".pad" stays in sight: torrents keep padding there, so a model with such a folder is refused by name.
    private static readonly FrozenSet<string> _models = Set(".gitattributes", ".pad");

    private static readonly FrozenSet<string> _litter = Set(
        "Thumbs.db", "ehthumbs.db", "ehthumbs_vista.db", "desktop.ini", "Icon\r", "__MACOSX",
        "lost+found", "$RECYCLE.BIN", "RECYCLER", "System Volume Information",
        "@eaDir", "@Recycle", "@Recently-Snapshot", "#recycle", "#snapshot",
        "__pycache__", "CACHEDIR.TAG", "huggingface-metadata.txt");

    private static readonly string[] _litterEndings =
        ["~", ".swp", ".swo", ".swn", ".swx", ".pyc", ":Zone.Identifier", ":Zone.Identifier:$DATA"];

    private static readonly FrozenSet<string> _secrets = Set(
        ".netrc", "_netrc", ".ssh", ".gnupg", ".aws", ".azure", ".kube", ".kaggle", "kaggle.json", ".git-credentials",
        ".npmrc", ".pypirc", ".pgpass", ".htpasswd", ".vault-token", "credentials.json", "client_secret.json",
        "service_account.json", "service-account.json", "secrets.json", "secrets.toml", "secrets.yaml", "secrets.yml",
        "hf_token", "hf_token.txt", "stored_tokens");

    private static readonly string[] _secretEndings =
        [".pem", ".key", ".ppk", ".p12", ".pfx", ".jks", ".keystore", ".kdbx"];

    /// <summary>Why a file or folder of that name is left out; null for what may be a part of a model.</summary>
    public static LeftOutKind? Of(string name) =>
        IsSecret(name) ? LeftOutKind.Secret : IsLitter(name) ? LeftOutKind.Litter : null;

    private static bool IsSecret(string name) =>
        _secrets.Contains(name) || Begins(name, ".env") || EndsWithAny(name, _secretEndings) || IsSshKey(name);

    private static bool IsLitter(string name) =>
        name.StartsWith('.') ? !_models.Contains(name)
        : _litter.Contains(name) || EndsWithAny(name, _litterEndings) ||
            Begins(name, "~$") || Begins(name, "_____padding_file_") ||
            (name.Length > 2 && name[0] == '#' && name[^1] == '#');

    /// <summary>
    /// What ssh-keygen writes: id_rsa, id_ed25519.pub, id_ecdsa_sk, id_work. Other files that begin so, such as
    /// id_to_label.json, have an ending of their own.
    /// </summary>
    private static bool IsSshKey(string name)
    {
        if (!Begins(name, "id_")) return false;
        var dot = name.IndexOf('.', StringComparison.Ordinal);
        return dot < 0 || Begins(name, "id_rsa") || Begins(name, "id_dsa") || Begins(name, "id_ecdsa") ||
            Begins(name, "id_ed25519") || EndsWithAny(name, [".pub", ".bak", ".old"]);
    }

    private static bool Begins(string name, string with) => name.StartsWith(with, StringComparison.OrdinalIgnoreCase);

    private static bool EndsWithAny(string name, string[] endings) =>
        endings.Any(ending => name.Length > ending.Length && name.EndsWith(ending, StringComparison.OrdinalIgnoreCase));

    private static FrozenSet<string> Set(params string[] names) => names.ToFrozenSet(StringComparer.OrdinalIgnoreCase);
}
