using System.Text.Json;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Endpoint;

namespace WeightSwarm.Tests.Export.Endpoint;

public class HubRefsTests
{
    [Fact]
    public void WriteRefs_ListsRecordedNamesByKind()
    {
        var main = new ModelRevision(
            "org/m", new string('a', 40), 0, [])
        { Refs = [Create("v1", isTag: true)] };
        var other = main with { Commit = new string('b', 40), Refs = [Create("fp16"), Create("refs/pr/4")] };
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes)) HubApiJsonWriter.WriteRefs(json, [main, other]);

        using var refs = JsonDocument.Parse(bytes.ToArray());
        Assert.Equal(
            ["branches main a", "branches ws/bbbbbbbb b", "branches fp16 b", "tags v1 a", "pullRequests 4 b"],
            refs.RootElement.EnumerateObject().SelectMany(kind => kind.Value.EnumerateArray().Select(
                one => $"{kind.Name} {one.GetProperty("name")} {one.GetProperty("targetCommit").GetString()![0]}")));
    }

    private static GitRef Create(string name, bool isTag = false) => new(Name: name, IsTag: isTag, SeenMs: 0);
}
