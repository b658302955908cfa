using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>Quotes paths for systemd units (see systemd.syntax(7)); '%' starts a specifier anywhere.</summary>
internal static class SystemdPathQuoting
{
    /// <summary>Quotes a value as a single word.</summary>
    /// <exception cref="CommandException">The value contains a control character.</exception>
    public static string Quote(string value)
    {
        if (value.Any(char.IsControl))
        {
            throw new CommandException(ErrorCode.PathNotRepresentable,
                $"the path '{value}' contains a control character, which a systemd unit cannot represent: rename the " +
                "folder");
        }
        var escaped = value.Replace("%", "%%").Replace("\\", "\\\\").Replace("\"", "\\\"");
        // An unquoted colon would start the destination of a bind mount.
        return escaped.Any(c => c is ' ' or '\'' or '"' or ';' or '$' or '\\' or ':') ? $"\"{escaped}\"" : escaped;
    }

    /// <summary>Reverses <see cref="Quote"/>.</summary>
    public static string Unquote(string word)
    {
        var inner = word is ['"', .., '"'] ? word[1..^1] : word;
        return inner.Replace("\\\"", "\"").Replace("\\\\", "\\").Replace("%%", "%");
    }
}
