namespace WeightSwarm.Core.Content.Formats;

/// <summary>A structural error in a weight file.</summary>
/// <param name="File">Relative path.</param>
/// <param name="Offset">Byte offset in the file, or in the archive member if inside one; -1 if it concerns the entire
/// file.</param>
/// <param name="What">Description of the error.</param>
public sealed record Fault(string File, long Offset, string What)
{
    /// <summary>Creates an error that concerns the entire file.</summary>
    public static Fault OfFile(string file, string what) => new(file, -1, what);

    /// <inheritdoc/>
    public override string ToString() => Offset < 0 ? $"'{File}': {What}" : $"'{File}', offset {Offset}: {What}";
}
