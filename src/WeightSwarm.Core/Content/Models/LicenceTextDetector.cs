namespace WeightSwarm.Core.Content.Models;

/// <summary>Recognises a licence from the start of its text.</summary>
public static class LicenceTextDetector
{
    /// <summary>Number of leading bytes needed.</summary>
    public const int MaxBytes = 4096;

    /// <summary>Returns the SPDX identifier for the start of a licence text, or null if unrecognised.</summary>
    public static string? Identify(string text)
    {
        if (text.Contains("Permission is hereby granted, free of charge, to any person", StringComparison.Ordinal))
            return "MIT";
        var lines = text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Trim('#', '*', '=', '-', ' ')).Where(line => line.Length > 0).Take(2)
            .ToImmutableArray();
        if (lines.IsEmpty) return null;
        // For example "Apache License", followed by a line "Version 2.0, January 2004".
        var version = lines.Length > 1 && lines[1].StartsWith("Version", StringComparison.OrdinalIgnoreCase)
            ? " " + lines[1].Split(',')[0] : "";
        return LicenceNameParser.Parse(lines[0] + version).Licence;
    }
}
