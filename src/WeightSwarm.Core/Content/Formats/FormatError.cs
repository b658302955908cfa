namespace WeightSwarm.Core.Content.Formats;

/// <summary>A structural error in a weight file.</summary>
/// <param name="File">Relative path.</param>
/// <param name="Offset">Byte offset in the file, or in the archive member if inside one; -1 if it concerns the entire
/// file.</param>
/// <param name="Message">Description of the error.</param>
public sealed record FormatError(string File, long Offset, string Message)
{
    /// <summary>Creates an error that concerns the entire file.</summary>
    public static FormatError ForFile(string file, string message) => new(file, -1, message);

    /// <inheritdoc/>
    public override string ToString() => Offset < 0 ? $"'{File}': {Message}" : $"'{File}', offset {Offset}: {Message}";
}
