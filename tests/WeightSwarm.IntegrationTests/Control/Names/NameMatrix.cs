using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Control.Names;

/// <summary>Tries every form of a name on each row, and collects the wrong cells with their output.</summary>
internal sealed partial class NameMatrix(NameCatalogue catalogue)
{
    private const int MaxOutputLength = 900;

    private readonly List<NameForm> _forms = NameForm.List(catalogue);
    private readonly List<(string Cell, string Output)> _wrong = [];
    private readonly HashSet<string> _rows = [];
    private readonly StringBuilder _output = new();

    /// <summary>Runs one row.</summary>
    /// <param name="row">The command or route.</param>
    /// <param name="expect">Returns the right outcomes, separated by '|'; null if the form does not apply.</param>
    /// <param name="observe">Uses a name, and returns the outcome.</param>
    public async Task CheckAsync(string row, Func<NameForm, string?> expect, Func<string, Task<string>> observe)
    {
        foreach (var form in _forms)
        {
            if (expect(form) is not { } expected) continue;
            _rows.Add(row);
            _output.Clear();
            var found = "";
            if (await Xunit.Record.ExceptionAsync(async () => { found = await observe(form.Text); }) is { } error)
            {
                found = error.GetType().Name;
                Log(error.Message);
            }
            if (!expected.Split('|').Contains(found))
                _wrong.Add(($"{row} [{form.Text}]: expected '{expected}', found '{found}'", _output.ToString()));
        }
    }

    /// <summary>Adds output to the current cell's report.</summary>
    public void Log(string text)
    {
        var line = Whitespace().Replace(text, " ");
        _output.Append("    ").AppendLine(line[..Math.Min(line.Length, MaxOutputLength)]);
    }

    /// <summary>Returns a failed command's EXIT:CODE, or else what <paramref name="read"/> finds in its JSON.</summary>
    public string Read(RunResult result, Func<JsonElement, string> read)
    {
        Log(result.ToString());
        // The exit code of `health` also reports the risk, so only an error code marks a failure.
        return result.ExitCode != 0 && CodeField().Match(result.Error + result.Output) is { Success: true } code
            ? $"{result.ExitCode}:{code.Groups[1].Value}" : read(result.Json);
    }

    /// <summary>Fails if a cell was wrong, or if one of the given rows was not run.</summary>
    public void AssertCorrect(params string[] requiredRows)
    {
        Assert.True(
            _wrong.Count == 0,
            $"{_wrong.Count} wrong cells:\n{string.Join('\n', _wrong.Select(one => one.Cell))}\n\nEntries:\n"
            + string.Concat(catalogue.Entries.Select(one => $"{one.Label} {one.Id[..12]}@{one.Commit[..12]}\n"))
            + $"\nOutput:\n{string.Concat(_wrong.Select(one => $"{one.Cell}\n{one.Output}"))}");
        Assert.Empty(requiredRows.Except(_rows));
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Whitespace();

    [GeneratedRegex("\"code\": ?\"([a-z-]+)\"")]
    private static partial Regex CodeField();
}
