using System.CommandLine.Parsing;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary>Options, arguments and value parsers shared by several commands.</summary>
internal static class CommonOptions
{
    public static Argument<string> Model() => Syntax.Argument(
        "MODEL", "NAME[@REVISION][:QUANT], such as ORG/MODEL:Q4_K_M, or the first 8 or more characters of an ID");

    public static Argument<string[]> Models() => Syntax.Arguments("MODEL", $"{Model().Description}; may be repeated");

    public static Option<string[]> Files() => Syntax.Repeated(
        "--files", "GLOB",
        "Only matching files, such as '*.json' at any depth, or 'vae/*'; may be repeated");

    /// <summary>Returns the --files globs or, if there are none, a glob for the path in the model's URL.</summary>
    public static string[] SelectFiles(string model, string[]? globs) =>
        globs is { Length: > 0 } ? globs : HubReferenceDetector.GetPath(model) is { Length: > 0 } path
            ? [$"{path}/**"] : [];

    /// <summary>Makes a path absolute; null if it is null or empty.</summary>
    public static string? ToAbsolute(string? path) => path is { Length: > 0 } ? Path.GetFullPath(path) : null;

    /// <summary>The --copies option; 0 if omitted.</summary>
    public static Option<uint> Copies(string description)
    {
        var option = Syntax.Value<uint>("--copies", "N", description);
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count != 1) return;
            var text = result.Tokens[0].Value;
            if (uint.TryParse(text, out var copies) && copies is >= 1 and <= 64) return;
            result.AddError($"--copies takes a number from 1 to 64, not '{text}'");
        });
        return option;
    }

    /// <summary>The --deadline option, in seconds; 0 if omitted.</summary>
    public static Option<ulong> Deadline() => Syntax.Duration(
        "--deadline",
        "After this time, such as 36h or 7d, delete the data being handed over even if other nodes have not " +
        "copied it yet");

    /// <summary>Parses a duration such as 90s, 30min, 36h or 7d into seconds, or adds a parse error.</summary>
    public static ulong ParseDuration(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (ReadSeconds(text) is > 0 and var seconds) return seconds;
        result.AddError($"'{text}' is not a duration: write a number with s, min, h or d, such as 36h");
        return 0;
    }

    /// <summary>Converts an age such as 7d, or an ISO 8601 time, to Unix milliseconds; 0 for no text.</summary>
    /// <remarks><paramref name="zone"/> decides about a time without one, which is otherwise local.</remarks>
    /// <exception cref="CommandException">The text is neither.</exception>
    public static ulong ParseTime(string? text, TimeProvider clock, DateTimeStyles zone = DateTimeStyles.AssumeLocal)
    {
        if (text is null) return 0;
        if (ReadSeconds(text) is > 0 and var seconds)
            return (ulong)Math.Max(1, clock.GetUtcNow().ToUnixTimeMilliseconds() - 1000 * (long)seconds);
        return text is [_, _, _, _, '-', ..]
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, zone, out var at)
            ? (ulong)Math.Max(1, at.ToUnixTimeMilliseconds())
            : throw CommandException.Usage(
                $"'{text}' is not a time: write an age such as 36h or 7d, or a date such as '2027-01-31 18:00'");
    }

    /// <summary>Converts a duration such as 36h to seconds; 0 if the text is not one.</summary>
    private static ulong ReadSeconds(string text)
    {
        var digits = text.TakeWhile(char.IsAsciiDigit).Count();
        var seconds = text[digits..] switch { "s" => 1UL, "min" => 60UL, "h" => 3600UL, "d" => 86_400UL, _ => 0UL };
        return uint.TryParse(text[..digits], out var number) ? number * seconds : 0;
    }

    /// <summary>Parses a size such as 500GB or 64MiB, or adds a parse error.</summary>
    public static ulong ParseSize(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (ByteSize.TryParseUnsigned(text, out var bytes)) return bytes;
        result.AddError(ByteSize.FormatError(text));
        return 0;
    }
}
