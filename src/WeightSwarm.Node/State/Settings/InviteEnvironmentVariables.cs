using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Settings;

/// <summary>
/// The environment variables that make a daemon join a network. An invite is a secret, so they are not in
/// <see cref="SettingTable"/>, whose values are displayed, and no message quotes them.
/// </summary>
internal sealed class InviteEnvironmentVariables(Func<string, string?> environment)
{
    public const string Invite = "WEIGHTSWARM_INVITE", InviteFile = "WEIGHTSWARM_INVITE_FILE",
        JoinAt = "WEIGHTSWARM_JOIN_AT";

    private const int MaxFileBytes = 64 * 1024;

    /// <summary>
    /// The name of the variable that supplies the invite; null if neither is set. The file takes precedence.
    /// </summary>
    public string? Source => IsSet(InviteFile) ? InviteFile : IsSet(Invite) ? Invite : null;

    /// <summary>Extra peer addresses to dial when joining, as with <c>network join --at</c>.</summary>
    public string[] Addresses => (environment(JoinAt) ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>
    /// Reads the text of <see cref="Source"/>, an invite or a site's link. Returns null and the problem on failure.
    /// </summary>
    public string? Read(out string problem)
    {
        problem = "";
        if (!IsSet(InviteFile)) return environment(Invite) ?? "";
        var path = environment(InviteFile)!;
        if (IsSet(Invite)) problem = $"{Invite} is set as well; set only one of them";
        else if (BoundedFileReader.TryRead(path, MaxFileBytes) is { } bytes) return TextDecoder.Decode(bytes);
        else if (path.Contains("wsw1", StringComparison.OrdinalIgnoreCase)
            || NetworkInvite.FindSiteLink(path) is not null)
            problem = $"the value is an invite, not the path of a file; set {Invite} to it instead";
        else if (FileAccessCheck.IsReadDenied(path))
            problem = FormattableString.Invariant(
                $"user {FileOwner.CurrentUserId} may not read {path}; make that user its owner");
        else problem = $"{path} does not exist, or is not a small text file; save the invite there";
        return null;
    }

    private bool IsSet(string variable) => !string.IsNullOrWhiteSpace(environment(variable));
}
