using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.State.Settings;

/// <summary>What a setting may be, wherever it is written. Immutable.</summary>
/// <param name="Name">With its article, such as "a port".</param>
/// <param name="Placeholder">What stands for it in the help of the command line.</param>
/// <param name="Remedy">What to write, with unit and range: goes on after "write".</param>
/// <param name="Read">Its value; null: the text is none.</param>
public sealed record SettingKind(string Name, string Placeholder, string Remedy, Func<string, object?> Read)
{
    /// <summary>Below this a block of 16 KiB takes seconds, and BitTorrent's peers give each other up.</summary>
    public const int LeastRate = 10_000;

    /// <summary>An <see cref="IPAddress"/>.</summary>
    public static SettingKind Address { get; } = new(
        "an IP address", "IP", "one such as 0.0.0.0, 127.0.0.1 or ::",
        text => IPAddress.TryParse(text, out var address) ? address : null);

    /// <summary>An int from 0 to 65535.</summary>
    public static SettingKind Port { get; } = new(
        "a port", "N", "a number from 0 to 65535",
        text => ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? (int)port : null);

    /// <summary>A bool.</summary>
    public static SettingKind YesOrNo { get; } = new(
        "a yes or no", "true|false", "true or false", text => text.ToLowerInvariant() switch
        {
            "true" or "yes" or "on" or "1" => true,
            "false" or "no" or "off" or "0" => false,
            _ => null,
        });

    /// <summary>An int, bytes per second; 0: unlimited.</summary>
    public static SettingKind Rate { get; } = new(
        "a rate", "RATE", $"a size per second from {ByteSize.Format(LeastRate)} to {ByteSize.Format(int.MaxValue)}, "
        + "such as 5 MB/s, or unlimited", ReadRate);

    /// <summary>A <see cref="WeekWindow"/>.</summary>
    public static SettingKind Times { get; } = new(
        "a time of the week", "TIMES", "one such as 'mon-fri 08:00-18:00', 'sat,sun' or '22:00-06:00'",
        WeekWindow.Parse);

    /// <summary>A long, bytes.</summary>
    public static SettingKind Size { get; } = new(
        "a size", "SIZE", "a number with a unit, such as 500GB or 1.5TB",
        text => ByteSize.TryParse(text, out var bytes) && bytes > 0 && char.IsLetter(text.Trim()[^1]) ? bytes : null);

    /// <summary>An absolute path, a string.</summary>
    public static SettingKind Folder { get; } = new(
        "a folder's path", "PATH", "one that begins with /, such as /mnt/disk2/weightswarm",
        text => Path.IsPathRooted(text) ? text : null);

    /// <summary>HOST:PORT, a string.</summary>
    public static SettingKind DhtNode { get; } = new(
        "a node of a DHT", "HOST:PORT", "HOST:PORT, such as 10.0.0.1:6891 or [fd00::1]:6891",
        text => IsDhtNode(text) ? text : null);

    /// <summary>A <see cref="Store.Receiver"/>.</summary>
    public static SettingKind Receiver { get; } = new(
        "somebody who can be told", "ADDRESS", "a mail address, one that begins with https://, or the whole path of a "
        + "program", text => Store.Receiver.Parse(text));

    /// <summary>A <see cref="LogLevel"/>.</summary>
    public static SettingKind Level { get; } = new(
        "a level of the log", "LEVEL", "trace, debug, information, warning, error, critical or none",
        text => Levels.Known.TryGetValue(text.Trim(), out var level) ? level : null);

    /// <summary>What is wrong with a text that <see cref="Read"/> does not take, and what to write instead.</summary>
    public string Problem(string text) => $"'{text}' is not {Name}: write {Remedy}";

    /// <summary>A rate as people read it.</summary>
    public static string RateText(int rate) => rate == 0 ? "unlimited" : $"{ByteSize.Format(rate)}/s";

    private static object? ReadRate(string text)
    {
        if (text.Trim().Equals("unlimited", StringComparison.OrdinalIgnoreCase)) return 0;
        var size = text.TrimEnd();
        if (size.EndsWith("/s", StringComparison.OrdinalIgnoreCase)) size = size[..^2];
        return ByteSize.TryParse(size, out var bytes) && bytes is >= LeastRate and <= int.MaxValue ? (int)bytes : null;
    }

    /// <summary>An IPv6 address stands in brackets; the list has commas.</summary>
    private static bool IsDhtNode(string text)
    {
        var colon = text.LastIndexOf(':');
        if (colon <= 0 || !ushort.TryParse(text.AsSpan(colon + 1), out var port) || port == 0) return false;
        var host = text[..colon];
        return host.StartsWith('[') && host.EndsWith(']') ? IPAddress.TryParse(host, out _)
            : Uri.CheckHostName(host) is UriHostNameType.Dns or UriHostNameType.IPv4;
    }

    /// <summary>Apart from the rest, so that commands that need no log do not load its library.</summary>
    private static class Levels
    {
        public static ImmutableDictionary<string, LogLevel> Known { get; } = Enum.GetValues<LogLevel>()
            .SelectMany(level => new[] { $"{level}", $"{level:D}" }, (level, name) => KeyValuePair.Create(name, level))
            .ToImmutableDictionary(StringComparer.OrdinalIgnoreCase)
            .Add("info", LogLevel.Information).Add("warn", LogLevel.Warning);
    }
}
