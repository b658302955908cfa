using System.Buffers.Binary;
using System.Globalization;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WeightSwarm.Cli;
using WeightSwarm.Cli.Service;
using WeightSwarm.IntegrationTests.Node.Clocks;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.IntegrationTests.Cli.Golden;

/// <summary>Runs commands against a fake daemon, with a fixed clock, environment and home folder.</summary>
internal sealed class GoldenRig : IAsyncDisposable
{
    // Stands for the home folder in commands and in their output.
    private const string Home = "$HOME";
    private const string Commit = "0123456789abcdef0123456789abcdef01234567";

    private static readonly byte[] _weights = [.. Enumerable.Range(0, 4096).Select(i => (byte)i)];

    // TMPDIR is ignored, because the length of this path affects the widths of columns.
    private readonly string _home = Directory.CreateDirectory($"/tmp/{Path.GetRandomFileName()}").FullName;
    private GrpcTestHost? _host;
    private ReplyVariant _variant;

    private Dictionary<string, string> Variables => new()
    {
        ["HOME"] = _home,
        ["TZ"] = "UTC",
        ["OLLAMA_MODELS"] = $"{_home}/ollama",
        ["WEIGHTSWARM_STATE"] = $"{_home}/state",
        ["WEIGHTSWARM_CONFIG"] = $"{_home}/valid.toml",
    };

    public async Task StartAsync()
    {
        var state = ReleasedState.UnpackInto(_home, ReleasedState.Version02);
        ToolStores.Hub($"{_home}/.cache/huggingface/hub", "org/cached", Commit, [("model.bin", _weights)]);
        await File.WriteAllBytesAsync($"{_home}/model.gguf", _weights);
        await File.WriteAllTextAsync($"{_home}/valid.toml", "[limits]\nupload = \"1MB/s\"\n");
        await File.WriteAllTextAsync($"{_home}/invalid.toml", "[limits]\nupload = \"fast\"\n");
        _host = await GrpcTestHost.StartAsync(app => app.Run(ReplyAsync), kestrel =>
            kestrel.ListenUnixSocket($"{state}/control.sock", listen => listen.Protocols = HttpProtocols.Http2));
    }

    /// <summary>Runs a command in the native program if there is one. <c>$HOME/out</c> is deleted afterwards.</summary>
    public async Task<RunResult> RunAsync(string command, ReplyVariant variant)
    {
        _variant = variant;
        var arguments = command.Replace(Home, _home, StringComparison.Ordinal).Split(' ');
        // These two commands would act on the real machine.
        var result = ProgramUnderTest.IsNamed && arguments[0] is not ("service" or "daemon")
            ? await RunProgramAsync(arguments) : await RunInProcessAsync(arguments);
        if (Directory.Exists($"{_home}/out")) Directory.Delete($"{_home}/out", recursive: true);
        return result with
        {
            Output = result.Output.Replace(_home, Home, StringComparison.Ordinal),
            Error = result.Error.Replace(_home, Home, StringComparison.Ordinal),
        };
    }

    /// <summary>Creates a CLI whose machine has no files, runs no programs and starts no daemon.</summary>
    public CommandLine CreateCommandLine(TextWriter output, TextWriter error) => new(
        new Terminal
        {
            Out = TextWriter.Synchronized(output),
            Error = TextWriter.Synchronized(error),
            OutIsTerminal = false,
            ErrorIsTerminal = false,
            Environment = Variables.GetValueOrDefault,
            Clock = new FrozenClock(),
        },
        new HostMachine
        {
            Root = $"{_home}/machine",
            IsRoot = false,
            ProgramFolder = "/usr/lib/weightswarm",
            DotnetFolder = null,
            Run = (_, _, _) => Task.FromResult(new ExternalProgramResult(0, "")),
        },
        (_, _, _) => Task.FromResult(0));

    public async ValueTask DisposeAsync()
    {
        if (_host is not null) await _host.DisposeAsync();
        Directory.Delete(_home, recursive: true);
    }

    private Task<RunResult> RunProgramAsync(string[] arguments) => RunResult.RunAsync("env",
    [
        "--ignore-environment", .. Variables.Select(pair => $"{pair.Key}={pair.Value}"), .. ShiftedWallClock.Variables,
        string.Create(CultureInfo.InvariantCulture, $"FAKETIME={SampleReplies.Now:yyyy-MM-dd HH:mm:ss}"),
        ProgramUnderTest.Path, .. arguments,
    ]);

    private async Task<RunResult> RunInProcessAsync(string[] arguments)
    {
        using StringWriter output = new(), error = new();
        var code = await CreateCommandLine(output, error).RunAsync(arguments, CancellationToken.None);
        return new RunResult(string.Join(' ', arguments), code, output.ToString(), error.ToString());
    }

    // One gRPC frame answers both a unary call and a stream whose only event is the result.
    private async Task ReplyAsync(HttpContext context)
    {
        await context.Request.Body.CopyToAsync(Stream.Null);
        var method = V1.Control.Descriptor.FindMethodByName(Path.GetFileName(context.Request.Path.Value));
        var reply = new SampleReplies(_variant).Create(method.OutputType);
        if (reply is LocateReply located) UseRealFile(located);
        byte[] frame = [0, 0, 0, 0, 0, .. reply.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), reply.CalculateSize());
        context.Response.ContentType = "application/grpc";
        await context.Response.Body.WriteAsync(frame);
        context.Response.AppendTrailer("grpc-status", "0");
    }

    // `export` reads and verifies the files itself.
    private void UseRealFile(LocateReply reply)
    {
        (reply.Model.Name, reply.Commit) = ("org/model", Commit);
        reply.Download = null;
        reply.OllamaLayers.Clear();
        reply.Files.Clear();
        reply.Files.Add(new LocatedFileInfo
        {
            Path = "model.gguf",
            Place = $"{_home}/model.gguf",
            Bytes = (ulong)_weights.Length,
            Sha256 = ToolStores.Hash(_weights),
            Blob = ToolStores.Hash(_weights),
        });
    }

    private sealed class FrozenClock : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

        public override DateTimeOffset GetUtcNow() => SampleReplies.Now;
    }
}
