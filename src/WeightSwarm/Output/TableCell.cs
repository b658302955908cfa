using Spectre.Console;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

internal readonly record struct TableCell(string Text, Style? Style = null)
{
    private static readonly Style _green = new(Color.Green), _yellow = new(Color.Yellow), _red = new(Color.Red);

    public static implicit operator TableCell(string text) => new(text);

    public static TableCell FromNumber(ulong number) => new(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Formats a risk level in its colour. A model with missing files is never green.</summary>
    public static TableCell FromRisk(string risk, MissingFiles? missing = null) => new(
        MissingFilesFormatter.AppendLabel(risk, missing), EnumNames.Parse<ModelLossRisk>(risk) switch
        {
            ModelLossRisk.Safe when missing is null => _green,
            ModelLossRisk.Safe or ModelLossRisk.Thin or ModelLossRisk.Checking or ModelLossRisk.Arriving => _yellow,
            _ => _red,
        });
}
