using System.Runtime.CompilerServices;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Protocol;

/// <summary>
/// Checks that an independent implementation of docs/spec/protocol.md, using only Python's standard library,
/// reproduces the test vectors byte for byte.
/// </summary>
public sealed class VectorScriptTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Script_ReproducesStoredVectors()
    {
        var (code, output) = await RunScriptAsync(GetVectorsFolder());
        Assert.True(code == 0, $"the stored vectors differ from the script's output: {output}");
        Assert.Contains("files agree", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Script_WithAlteredVector_NamesTheFile()
    {
        foreach (var file in Directory.GetFiles(GetVectorsFolder()))
            File.Copy(file, Path.Combine(_folder, Path.GetFileName(file)));
        var altered = Path.Combine(_folder, "scores.json");
        File.WriteAllText(altered, (await File.ReadAllTextAsync(altered)).Replace("\"slice\": 0", "\"slice\": 1",
            StringComparison.Ordinal));
        var (code, output) = await RunScriptAsync(_folder);
        Assert.Equal((1, "scores.json"), (code, output.Trim()));
    }

    private static async Task<(int Code, string Output)> RunScriptAsync(string folder)
    {
        using var process = Prerequisites.Start(new("/usr/bin/python3", ["-B", GetScriptPath(), folder])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output + await error);
    }

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "vectors.py");

    private static string GetVectorsFolder([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "../../../docs/vectors"));
}
