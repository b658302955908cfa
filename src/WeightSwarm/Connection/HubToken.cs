namespace WeightSwarm.Cli.Connection;

/// <summary>The user's token for a hub, from where the hub's own programs keep it.</summary>
internal static class HubToken
{
    private const int LongestFile = 4096;

    /// <summary>The token; empty where there is none.</summary>
    /// <param name="environment">Reads a variable.</param>
    /// <param name="isOtherHub">A hub was named: what was kept for the usual one is not for it.</param>
    public static string Find(Func<string, string?> environment, bool isOtherHub)
    {
        if (environment("HF_HUB_DISABLE_IMPLICIT_TOKEN")?.ToUpperInvariant() is "1" or "ON" or "YES" or "TRUE")
            return "";
        foreach (var name in new[] { "HF_TOKEN", "HUGGING_FACE_HUB_TOKEN" })
            if (environment(name)?.Trim() is { Length: > 0 } token)
                return token;
        return isOtherHub || PathOf(environment) is not { } path ? "" : Read(path);
    }

    private static string? PathOf(Func<string, string?> environment)
    {
        if (environment("HF_TOKEN_PATH") is { Length: > 0 } path) return path;
        if (environment("HF_HOME") is { Length: > 0 } home) return Path.Combine(home, "token");
        if (environment("XDG_CACHE_HOME") is { Length: > 0 } cache) return Path.Combine(cache, "huggingface", "token");
        return environment("HOME") is { Length: > 0 } user
            ? Path.Combine(user, ".cache", "huggingface", "token") : null;
    }

    private static string Read(string path)
    {
        try
        {
            return File.Exists(path) && new FileInfo(path).Length <= LongestFile ? File.ReadAllText(path).Trim() : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Most models need none, and the hub says so if this one does.
            return "";
        }
    }
}
