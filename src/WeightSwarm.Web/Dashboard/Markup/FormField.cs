using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>An optional text field for a saved value. Its errors name its label.</summary>
internal sealed record FormField(string Name, string Label, string Example = "")
{
    /// <inheritdoc cref="DashboardActionControls.SavedField"/>
    public Html Render(FormValues typed, string saved = "") =>
        DashboardActionControls.SavedField(Name, Label, saved, typed, Example);

    /// <summary>Reads a size in bytes; 0 if the field is empty.</summary>
    /// <exception cref="CommandException">The text is not a size.</exception>
    public ulong ReadSize(FormValues form) => form[Name].Length == 0 ? 0
        : ByteSize.TryParseUnsigned(form[Name], out var bytes) ? bytes
        : throw new CommandException(ErrorCode.BadSize, $"{Label}: {ByteSize.FormatError(form[Name])}");

    /// <summary>Reads a whole number; 0 if the field is empty.</summary>
    /// <exception cref="CommandException">The text is not one.</exception>
    public uint ReadCount(FormValues form) => form[Name].Length == 0 ? 0
        : uint.TryParse(form[Name], CultureInfo.InvariantCulture, out var count) ? count
        : throw new CommandException(
            ErrorCode.BadNumber, $"{Label}: '{form[Name]}' is not a whole number: write one such as 3");
}
