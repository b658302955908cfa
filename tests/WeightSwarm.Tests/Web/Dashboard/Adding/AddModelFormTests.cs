using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Adding;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Tests.Web.Dashboard.Adding;

public class AddModelFormTests
{
    private static readonly Uri _hub = new("https://mirror.example.org/hf/");

    [Theory]
    [InlineData("org/model")]
    [InlineData("org/model@v2:Q4_K_M")]
    [InlineData("https://huggingface.co/org/model/tree/main")]
    [InlineData("https://mirror.example.org/hf/org/model")]
    public void Request_UsesTheConfiguredHub(string model)
    {
        var request = AddModelForm.ToRequest(CreateForm($" {model} "), _hub);
        Assert.Equal((model, _hub.AbsoluteUri, ""), (request.FromHub.Model, request.FromHub.Hub, request.Path));
        Assert.Equal(["*.gguf", "README.md"], request.FromHub.Files);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/srv/models")]
    [InlineData("../models")]
    [InlineData("~/models")]
    [InlineData("file:///srv/models")]
    [InlineData("magnet:?xt=urn:btih:0123456789012345678901234567890123456789")]
    [InlineData("https://other.example.org/org/model")]
    [InlineData("https://huggingface.co.example.org/org/model")]
    [InlineData("https://huggingface.co@other.example.org/org/model")]
    public void PathsAndOtherServers_AreRefused(string model) =>
        Assert.Equal("bad-name", Assert.Throws<CommandException>(
            () => AddModelForm.ToRequest(CreateForm(model), _hub)).Code.ToName());

    private static FormValues CreateForm(string model) =>
        new(new FormCollection(new() { ["model"] = model, ["files"] = "*.gguf, README.md," }));
}
