using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Cli.Connection;

/// <summary>Finds the user's Hugging Face token in the places that the official clients use.</summary>
internal static class HubTokenFinder
{
    private const int MaxFileBytes = 4096;

    /// <summary>
    /// Returns the access token, or an empty string. Under sudo, tries the invoking user's and then root's. Ignores
    /// token files if the server is not Hugging Face's own.
    /// </summary>
    public static string Find(CliSession session, bool isOtherHub)
    {
        var environment = session.CallerEnvironment;
        if (environment("HF_HUB_DISABLE_IMPLICIT_TOKEN")?.ToUpperInvariant() is "1" or "ON" or "YES" or "TRUE")
            return "";
        if (session.SudoUser is not { } caller) return Find(environment, isOtherHub);
        // The token file may be a link, and its contents are sent to a server, so it is read with the caller's rights.
        if (UnixUserImpersonation.Run(caller.User, () => Find(environment, isOtherHub)) is { Length: > 0 } token)
            return token;
        // Root's token is not for a server that only the caller's environment names.
        var own = session.Terminal.Environment;
        return own("HF_ENDPOINT") == environment("HF_ENDPOINT") ? Find(own, isOtherHub) : "";
    }

    private static string Find(Func<string, string?> environment, bool isOtherHub)
    {
        foreach (var name in new[] { "HF_TOKEN", "HUGGING_FACE_HUB_TOKEN" })
            if (environment(name)?.Trim() is { Length: > 0 } token)
                return token;
        return isOtherHub || GetTokenPath(environment) is not { } path ? "" : Read(path);
    }

    private static string? GetTokenPath(Func<string, string?> environment)
    {
        if (environment("HF_TOKEN_PATH") is { Length: > 0 } path) return path;
        if (environment("HF_HOME") is { Length: > 0 } home) return Path.Combine(home, "token");
        if (environment("XDG_CACHE_HOME") is { Length: > 0 } cache) return Path.Combine(cache, "huggingface", "token");
        return environment("HOME") is { Length: > 0 } user
            ? Path.Combine(user, ".cache", "huggingface", "token") : null;
    }

    // Errors are ignored: most models need no token, and Hugging Face reports it if this one does.
    private static string Read(string path) =>
        TextDecoder.Decode(BoundedFileReader.TryRead(path, MaxFileBytes) ?? []).Trim();
}
