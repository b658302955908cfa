using System.Runtime.CompilerServices;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Formats;

/// <summary>Checks that the static pickle scan finds the same imports as Python's unpickler.</summary>
public sealed class PickleAgreementTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("weightswarm-test-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Scan_ReportsSameImportsAsPython()
    {
        const int Seed = 20_250_103, Count = 600;
        var expected = (await RunPythonAsync(_root, $"{Seed}", $"{Count}"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split('\t')).ToDictionary(parts => parts[0], parts => parts[1]);
        Assert.Equal(Count, expected.Count);
        var facts = ModelInspector.Inspect(ModelFolderScanner.Run(_root));
        Assert.Empty(facts.Errors);
        var dangers = facts.Hazards.Where(h => h.Label == ModelSafetyLabels.DangerousPickle)
            .ToDictionary(h => h.File, h => h.Reason);
        Assert.InRange(dangers.Count, Count / 10, Count * 9 / 10);
        foreach (var (file, imports) in expected)
        {
            var reason = dangers.GetValueOrDefault(file, "");
            Assert.True(
                imports.Length > 0 == reason.Length > 0, $"seed {Seed}, {file}: Python [{imports}], here [{reason}]");
            if (reason.Length == 0) continue;
            foreach (var import in imports.Split(',').Take(5))
                Assert.True(
                    reason.Contains(import, StringComparison.Ordinal),
                    $"seed {Seed}, {file}: [{imports}], here [{reason}]");
        }
    }

    private static async Task<string> RunPythonAsync(params string[] arguments)
    {
        using var process = Prerequisites.Start(new("/usr/bin/python3", [GetScriptPath(), .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"make_pickles.py {string.Join(' ', arguments)}: {await error}");
        return output;
    }

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "make_pickles.py");
}
