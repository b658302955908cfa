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

    /// <summary>Reads the invite from <see cref="Source"/>. Returns null and the problem on failure.</summary>
    public NetworkInvite? Read(out string problem)
    {
        if (!IsSet(InviteFile)) return NetworkInvite.Parse(environment(Invite) ?? "", out problem);
        var path = environment(InviteFile)!;
        if (IsSet(Invite)) problem = $"{Invite} is set as well; set only one of them";
        else if (BoundedFileReader.TryRead(path, MaxFileBytes) is { } bytes)
            return NetworkInvite.Parse(Encoding.UTF8.GetString(bytes), out problem);
        else if (path.Contains("wsw1", StringComparison.OrdinalIgnoreCase))
            problem = $"the value is an invite, not the path of a file; set {Invite} to it instead";
        else if (FileAccessCheck.IsReadDenied(path))
            problem = FormattableString.Invariant(
                $"user {FileOwner.CurrentUserId} may not read {path}; make that user its owner");
        else problem = $"{path} does not exist, or is not a small text file; save the invite there";
        return null;
    }

    private bool IsSet(string variable) => !string.IsNullOrWhiteSpace(environment(variable));
}
