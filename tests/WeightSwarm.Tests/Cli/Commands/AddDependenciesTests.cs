using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>add</c> of a model that depends on models the network does not have.</summary>
public class AddDependenciesTests
{
    private const string Adapter = "org/adapter", Base = "org/base", Code = "org/code", Folder = "/dev";

    [Theory]
    [InlineData("y\ny\n", Adapter, Base, Code)]
    [InlineData("y\nn\n", Adapter)]
    [InlineData("n\n")]
    public async Task Add_OnTerminal_AsksBothQuestionsBeforeFetching(string answers, params string[] added)
    {
        var (result, requests) = await RunAsync(answers, "add", Adapter);
        Assert.Equal([Adapter, .. added], requests);
        if (added.Length == 0) return;
        Assert.Contains("It also needs org/base, which the network does not have: 16.1 GB, MIT", result.Error,
            StringComparison.Ordinal);
        Assert.Contains("Publish those too? [y/N]", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Add_InScript_AddsDependenciesOnlyWithOption()
    {
        Assert.Equal([Adapter], (await RunAsync(null, "add", Adapter)).Requests);
        Assert.Equal(
            [Adapter, Adapter, Base, Code],
            (await RunAsync(null, "add", Adapter, "--with-needed", "--files", "*.safetensors")).Requests);
    }

    [Fact]
    public async Task Add_Folder_FetchesDependenciesFromHub()
    {
        var (result, requests) = await RunAsync(null, "add", Folder, "--with-needed", "--hub", "http://127.0.0.1:9");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.Equal([Folder, Folder, Base, Code], requests);
    }

    [Fact]
    public async Task UnavailableDependency_IsReportedAndDoesNotBlockTheAdd()
    {
        var (result, requests) = await RunAsync("y\n", "add", "org/gated-adapter");
        Assert.Equal(0, result.Code);
        Assert.Contains(
            "org/gated-adapter needs org/gated, which cannot be added: accept its terms",
            result.Error.Replace("\n  ", " ", StringComparison.Ordinal), StringComparison.Ordinal);
        Assert.Equal(["org/gated-adapter", "org/gated-adapter"], requests);
    }

    [Fact]
    public async Task Result_ListsMissingDependenciesWithAddCommand()
    {
        var added = new AddResult
        {
            Model = Samples.Model(),
            Needed = { CreateDependency("meta-llama/Llama-3.1-8B", "base-model"),
                CreateDependency("org/kept", "vae", "safe") },
        };
        var result = await FakeDaemon.Run(new AddEvent { Result = added }, "add", "org/model");
        Assert.EndsWith(
            "\nIt also needs meta-llama/Llama-3.1-8B (base model): not in the network. Add it: 'weightswarm add " +
            "meta-llama/Llama-3.1-8B'\n", result.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("org/kept", result.Out, StringComparison.Ordinal);
    }

    /// <summary>
    /// Runs the CLI and returns the previewed paths in order, then the added paths, sorted because adds run
    /// concurrently.
    /// </summary>
    private static async Task<(CliResult Result, List<string> Requests)> RunAsync(string? answers, params string[] args)
    {
        var previews = 0;
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.OnPreview = request =>
        {
            previews++;
            return CreatePreview(request);
        };
        daemon.ReplyWith(new AddEvent { Result = new AddResult { Model = Samples.Model() } });
        var result = await daemon.RunAsync(new CliRun { IsTerminal = answers is not null, Answers = answers }, args);
        var requests = daemon.Control.Requests.Cast<AddRequest>().ToList();
        // --files applies only to the named model, not to its dependencies.
        Assert.All(requests.Where(request => request.Path is Base or Code), r => Assert.Empty(r.FromHub.Files));
        var paths = requests.ConvertAll(request => request.Path);
        return (result, [.. paths[..previews], .. paths[previews..].Order(StringComparer.Ordinal)]);
    }

    private static PreviewReply CreatePreview(AddRequest request)
    {
        var info = new PreviewInfo { Path = request.Path, Name = Adapter, Licence = "MIT" };
        var needed = request.Path == "org/gated-adapter"
            ? new NeededPreview
            {
                Problems = { "org/gated-adapter needs org/gated, which cannot be added: accept its terms" },
            }
            : new NeededPreview { Models = { CreateRenamed(Base), CreateRenamed(Code) } };
        return new PreviewReply { Models = { info }, Needed = request.NeededFrom is null ? null : needed };
    }

    private static PreviewInfo CreateRenamed(string reference) =>
        new() { Reference = reference, Name = $"new-{reference}", Licence = "MIT", Bytes = 16_100_000_000 };

    private static NeededInfo CreateDependency(string model, string part, string state = "none") =>
        new() { Model = model, Parts = { part }, State = state };
}
