namespace WeightSwarm.Formats.Files;

/// <summary>
/// A structural error in a weight file. <c>File</c> is its relative path. <c>Offset</c> is in bytes from the start of
/// the file, or of the archive member that has the error; it is -1 if the error concerns the entire file.
/// </summary>
public sealed record FormatError(string File, long Offset, string Message)
{
    /// <summary>Creates an error that concerns the entire file.</summary>
    public static FormatError ForFile(string file, string message) => new(file, -1, message);

    /// <inheritdoc/>
    public override string ToString() => Offset < 0 ? $"'{File}': {Message}" : $"'{File}', offset {Offset}: {Message}";
}
