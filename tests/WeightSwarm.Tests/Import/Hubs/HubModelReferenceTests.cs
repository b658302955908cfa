using System.Net;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Hubs;

/// <summary>Tests parsing of model references. No requests are made.</summary>
public class HubModelReferenceTests
{
    private const int OwnPort = 6892;

    private static readonly DaemonOptions _anywhere = new() { StateFolder = "/nowhere" };
    private static readonly DaemonOptions _loopback = _anywhere with { Listen = IPAddress.Loopback };

    [Theory]
    [InlineData("org/m", "", "", "https://huggingface.co", "")]
    [InlineData("org/m@v1", "", "", "https://huggingface.co", "v1")]
    [InlineData("hf:org/m", "", "", "https://huggingface.co", "")]
    [InlineData("https://huggingface.co/org/m/tree/v1", "", "http://mirror.example", "http://mirror.example", "v1")]
    [InlineData("https://hub.example/org/m", "", "", "https://hub.example", "")]
    [InlineData("org/m", "", "http://mirror.example/", "http://mirror.example", "")]
    [InlineData("org/m", "https://hub.example/sub", "http://mirror.example", "https://hub.example/sub", "")]
    [InlineData("org/m", "", "http://127.0.0.1:6892", "https://huggingface.co", "")]
    [InlineData("org/m", "", "http://localhost:6892/", "https://huggingface.co", "")]
    public void Parse_SelectsHubAndRevision(
        string model, string hubOption, string endpoint, string hub, string revision)
    {
        var reference = HubModelReference.Parse(model, hubOption, endpoint, _anywhere, OwnPort);
        Assert.Equal((hub, "org/m", revision), (reference.Hub.ToString(), reference.Model, reference.Revision));
    }

    [Theory]
    [InlineData("org/m", "", "", true)]
    [InlineData("https://hf.co/org/m", "", "", true)]
    [InlineData("org/m", "", "https://mirror.example", true)]
    [InlineData("https://mirror.example/org/m", "", "https://mirror.example/", true)]
    [InlineData("org/m", "https://hub.example", "", true)]
    [InlineData("https://other.example/org/m", "", "", false)]
    [InlineData("https://huggingface.co.example/org/m", "", "", false)]
    [InlineData("https://mirror.example:8443/org/m", "", "https://mirror.example", false)]
    [InlineData("http://127.0.0.1:81/org/m", "", "", false)]
    [InlineData("org/m", "", "http://mirror.example", false)]
    public void Token_IsSentOnlyToConfiguredHub(string model, string hubOption, string endpoint, bool isSent) =>
        Assert.Equal(
            isSent ? "t" : "",
            HubModelReference.Parse(model, hubOption, endpoint, _anywhere, OwnPort).FilterToken("t"));

    [Theory]
    [InlineData("https://huggingface.co/org/m/blob/main/w.gguf", "main", "w.gguf")]
    [InlineData("https://huggingface.co/org/m/resolve/v1/q4/w%20a.gguf?download=true", "v1", "q4/w a.gguf")]
    [InlineData("huggingface.co/org/m/raw/refs%2Fpr%2F2/w.gguf#L1", "refs/pr/2", "w.gguf")]
    [InlineData("https://hf.co/org/m/blob/refs/pr/2/w.gguf", "refs/pr/2", "w.gguf")]
    [InlineData("https://hf.co/org/m/tree/main/q4/", "main", "q4")]
    [InlineData("https://hf.co/org/m?show_file_info=q4%2Fw.gguf", "", "q4/w.gguf")]
    [InlineData("hf://org/m@v1/q4/w.gguf", "v1", "q4/w.gguf")]
    [InlineData("https://hf.co/org/m/tree/main", "main", "")]
    [InlineData("https://hf.co/org/m/discussions/3", "", "")]
    public void FileOrFolderUrl_SelectsThatPath(string url, string revision, string path)
    {
        var reference = HubModelReference.Parse(url, "", "", _anywhere, OwnPort);
        Assert.Equal(("org/m", revision, path), (reference.Model, reference.Revision, reference.Path));
    }

    [Theory]
    [InlineData("")]
    [InlineData("http://10.0.0.1")]
    [InlineData("http://[fe80::1]:80")]
    [InlineData("http://127.0.0.1.example")]
    [InlineData("http://localhost.example")]
    public void LoopbackDaemon_AcceptsOnlyLoopbackHub(string hub)
    {
        var error = Assert.Throws<CommandException>(
            () => HubModelReference.Parse("org/m", hub, "", _loopback, OwnPort));
        Assert.Equal((ExitCode.Refused, "stays-on-loopback"), (error.ExitCode, error.Code.ToName()));
        const string local = "http://127.0.0.1:81";
        Assert.Equal(local, HubModelReference.Parse("org/m", local, "", _loopback, OwnPort).Hub.ToString());
    }

    [Theory]
    [InlineData("org/m", "http://127.0.0.1:6892", "own-address")]
    [InlineData("org/m", "ftp://hub.example", "bad-hub")]
    [InlineData("org/m", "http://user:secret@hub.example", "bad-hub")]
    [InlineData("org/m/x", "", "bad-name")]
    [InlineData("org/..", "", "bad-name")]
    [InlineData("spaces/org/m", "", "no-model")]
    public void InvalidReference_IsRejected(string model, string hub, string code) => Assert.Equal(
        code, Assert.Throws<CommandException>(() => HubModelReference.Parse(model, hub, "", _anywhere, OwnPort))
            .Code.ToName());
}
