using Google.Protobuf;
using Google.Protobuf.Reflection;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output.Json;

/// <summary>
/// The descriptors of the control protos, which the build embeds. <see cref="IMessage.Descriptor"/> is avoided because
/// it first creates an accessor for every field by reflection, which would noticeably slow down each command.
/// </summary>
internal static class JsonSchemas
{
    private static readonly JsonFieldOptions _defaults = new();

    public static FileDescriptorSet Files { get; } = Load();

    /// <summary>The top-level message types, by name without the package.</summary>
    public static Dictionary<string, DescriptorProto> Messages { get; } =
        Files.File.SelectMany(file => file.MessageType).ToDictionary(type => type.Name);

    /// <summary>Returns the schema names of a command's output; empty for any other message.</summary>
    public static IReadOnlyList<string> GetSchemas(this DescriptorProto type) =>
        type.Options?.GetExtension(JsonOptionsExtensions.JsonSchema) ?? [];

    public static JsonFieldOptions GetJsonOptions(this FieldDescriptorProto field) =>
        field.Options?.GetExtension(JsonOptionsExtensions.Json) ?? _defaults;

    /// <summary>Returns a field's JSON key, in which dots separate nested objects.</summary>
    public static string GetKey(this FieldDescriptorProto field) =>
        field.GetJsonOptions().Key is { Length: > 0 } key ? key : field.Name;

    public static DescriptorProto GetMessageType(this FieldDescriptorProto field) =>
        Messages[field.TypeName.Split('.')[^1]];

    public static bool IsRepeated(this FieldDescriptorProto field) =>
        field.Label == FieldDescriptorProto.Types.Label.Repeated;

    /// <summary>Whether a field that is empty, and not omitted, is null instead of its default value.</summary>
    public static bool IsNullIfEmpty(this FieldDescriptorProto field) => field.GetJsonOptions() switch
    {
        { Nullable: true } or { Time: true } => true,
        { NeverNull: true } => false,
        _ => field.HasOneofIndex || (field.HasTypeName && !field.IsRepeated()),
    };

    private static FileDescriptorSet Load()
    {
        using var stream = typeof(JsonFieldOptions).Assembly.GetManifestResourceStream("descriptors.pb");
        return FileDescriptorSet.Parser
            .WithExtensionRegistry([JsonOptionsExtensions.Json, JsonOptionsExtensions.JsonSchema]).ParseFrom(stream);
    }
}
