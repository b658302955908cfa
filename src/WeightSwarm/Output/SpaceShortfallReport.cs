namespace WeightSwarm.Cli.Output;

/// <summary>Says how much more donated space the network needs, for <c>add</c> and <c>health</c>.</summary>
internal static class SpaceShortfallReport
{
    /// <summary>Writes the extra disk space that the network needs as a JSON field; nothing if it is 0.</summary>
    public static void WriteField(Utf8JsonWriter json, ulong bytes)
    {
        if (bytes > 0) json.WriteNumber("space_needed_bytes", bytes);
    }

    /// <summary>Writes a sentence about the extra disk space that the network needs; nothing if it is 0.</summary>
    public static void WriteText(TextOutput text, ulong bytes)
    {
        if (bytes > 0)
            text.Line($"To keep all the wanted copies, the network needs at least " +
                $"{ByteSize.FormatCompact(bytes)} more donated space, on nodes that do not have a copy yet.");
    }
}
