using System.Text.Json.Nodes;
using Google.Protobuf;
using WeightSwarm.Cli.Output.Json;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Output.Json;

/// <summary>Edge cases of the conversion from protobuf to JSON, and the consistency of its options.</summary>
public class ProtoJsonTests
{
    [Fact]
    public void Integers_KeepTheirFullRange()
    {
        var peer = Convert(new PeerInfo { FreeBytes = ulong.MaxValue, RttMs = uint.MaxValue, Score = int.MinValue });
        Assert.Equal(ulong.MaxValue, (ulong)peer["free_bytes"]!);
        Assert.Equal(uint.MaxValue, (uint)peer["rtt_ms"]!);
        Assert.Equal(int.MinValue, (int)peer["score"]!);
    }

    [Fact]
    public void FieldsOfANewerDaemon_AreIgnored()
    {
        var ports = new Ports { Http = 80 };
        var newer = ports.Clone();
        newer.MergeFrom(new ModelHealth { Risk = "safe", Counted = 3, LossWithinAYear = 0.5 }.ToByteArray());
        Assert.NotEqual(ports, newer);
        Assert.Equal(Convert(ports).ToJsonString(), Convert(newer).ToJsonString());
    }

    [Fact]
    public void MissingRanges_AreNullOnlyWithoutMetadata()
    {
        Assert.Null(Convert(new ModelOnDisks()).Single(key => key.Key == "missing_ranges").Value);
        Assert.Empty(Convert(new ModelOnDisks { BytesFound = 0 })["missing_ranges"]!.AsArray());
    }

    [Fact]
    public void Conditions_NameAFieldOfTheSameMessage() => Assert.Empty(JsonSchemas.Messages.Values.SelectMany(type =>
        type.Field.Select(field => field.GetJsonOptions())
            .SelectMany(options => new[] { options.OnlyIf, options.NullUnless })
            .Except(type.Field.Select(field => field.Name).Append(""))));

    [Fact]
    public void Extras_AreComputedForExactlyTheMessagesThatDeclareThem()
    {
        foreach (var name in JsonSchemas.Messages.Keys)
        {
            var message = name == nameof(VerifiedModel)
                ? new VerifiedModel { Model = new() }.ToByteString() : ByteString.Empty;
            Assert.Equal(
                JsonSchemas.Messages.GetValueOrDefault($"{name}Extras")?.Name,
                JsonExtras.Compute(name, message.Span)?.Descriptor.Name);
        }
    }

    private static JsonObject Convert(IMessage message)
    {
        using var text = new StringWriter();
        JsonOutput.Write(text, message);
        return JsonNode.Parse(text.ToString())!.AsObject();
    }
}
