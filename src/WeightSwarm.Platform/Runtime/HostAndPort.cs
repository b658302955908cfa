using System.Net.Sockets;

namespace WeightSwarm.Platform.Runtime;

/// <summary>A host name or IP address (without brackets), and a port from 1 to 65535.</summary>
public sealed record HostAndPort(string Host, int Port)
{
    /// <summary>The endpoint if the host is an IP address; null if it is a name.</summary>
    public IPEndPoint? EndPoint => IPAddress.TryParse(Host, out var address) ? new IPEndPoint(address, Port) : null;

    /// <summary>Parses HOST:PORT or [IPV6]:PORT; returns null if the text is invalid.</summary>
    public static HostAndPort? Parse(string text)
    {
        var colon = text.LastIndexOf(':');
        if (colon <= 0 || (text[..colon].Contains(':') && !text.StartsWith('['))) return null;
        return ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) &&
            port > 0 && ParseHost(text[..colon]) is { } host ? new HostAndPort(host, port) : null;
    }

    /// <summary>Parses a node's address, whose port defaults to the gossip port; null if the text is invalid.</summary>
    public static HostAndPort? ParseNode(string text) =>
        Parse(text) ?? (ParseHost(text) is { } host ? new HostAndPort(host, DaemonOptions.DefaultGossipPort) : null);

    /// <summary>Returns the normal form of a host name or of one machine's IP address; null if it is neither.</summary>
    public static string? ParseHost(string text)
    {
        if (text.StartsWith('[') && !text.EndsWith(']')) return null;
        if (!IPAddress.TryParse(text, out var address))
            return text.Length <= 253 && Uri.CheckHostName(text) == UriHostNameType.Dns && Ascii.IsValid(text) &&
                !text.TrimEnd('.').Split('.')[^1].All(char.IsAsciiDigit) ? text.ToLowerInvariant() : null;
        // The parser also accepts shortened IPv4 addresses, such as a port number alone.
        if (address.AddressFamily == AddressFamily.InterNetwork && $"{address}" != text) return null;
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        return address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) ? null : $"{address}";
    }

    /// <inheritdoc/>
    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
