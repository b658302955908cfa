using System.Collections.Immutable;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Connection;

/// <summary>The user who ran this command through sudo.</summary>
internal sealed class InvokingSudoUser(UnixUser user, Func<string, string?> environment)
{
    // The variables that the user had before sudo removed most of them. Read at once, because only root can.
    private readonly ImmutableDictionary<string, string> _original = ReadOriginalEnvironment();

    public UnixUser User => user;

    public uint Id => User.Id;

    /// <summary>The user's name, or the id in digits if there is no account.</summary>
    public string Name => User.Name.Length > 0 ? User.Name : Id.ToString(CultureInfo.InvariantCulture);

    /// <summary>Absolute path of the user's home folder; empty if there is no account.</summary>
    public string Home => User.Home;

    /// <summary>Returns the user who ran sudo; null unless this process is root on behalf of another user.</summary>
    /// <exception cref="CommandException">SUDO_UID is not a number.</exception>
    public static InvokingSudoUser? Find(Func<string, string?> environment, bool isRoot)
    {
        if (!isRoot) return null;
        var user = environment("SUDO_UID") is { Length: > 0 } id ? UnixUser.Find(ParseId(id))
            : environment("SUDO_USER") is { Length: > 0 } name ? UnixUser.Find(name) : null;
        return user is { Id: not 0 } ? new InvokingSudoUser(user, environment) : null;
    }

    /// <summary>
    /// Returns an environment variable as it would be without sudo. The invoking user controls the value, so a file or
    /// program that it names must be trusted no more than one given as a command-line argument.
    /// </summary>
    public string? GetVariable(string name) => name switch
    {
        "HOME" when Home.Length > 0 => Home,
        "USER" or "LOGNAME" => Name,
        "PATH" => _original.GetValueOrDefault(name) ?? environment(name),
        "XDG_RUNTIME_DIR" => _original.GetValueOrDefault(name) ?? FormattableString.Invariant($"/run/user/{Id}"),
        _ => environment(name) ?? _original.GetValueOrDefault(name),
    };

    private static uint ParseId(string text) =>
        uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id
        : throw new CommandException(ErrorCode.BadEnvironment, $"SUDO_UID is '{text}', which is not a user id");

    /// <summary>
    /// Reads the invoking user's environment from the parent sudo process. Empty for other parents, such as a shell.
    /// </summary>
    private static ImmutableDictionary<string, string> ReadOriginalEnvironment()
    {
        const string Key = "PPid:";
        try
        {
            var parent = File.ReadLines("/proc/self/status")
                .First(line => line.StartsWith(Key, StringComparison.Ordinal))[Key.Length..].Trim();
            if (File.ReadAllText($"/proc/{parent}/comm").Trim() != "sudo") return [];
            return File.ReadAllText($"/proc/{parent}/environ").Split('\0').Select(entry => entry.Split('=', 2))
                .Where(pair => pair.Length == 2).DistinctBy(pair => pair[0])
                .ToImmutableDictionary(pair => pair[0], pair => pair[1]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
