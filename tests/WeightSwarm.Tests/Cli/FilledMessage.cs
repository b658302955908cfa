using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace WeightSwarm.Tests.Cli;

/// <summary>Creates daemon replies with every field set and every string long.</summary>
internal static class FilledMessage
{
    /// <summary>Returns a long name that differs from the others only at its end.</summary>
    public static string CreateName(int number) =>
        $"someone/{string.Concat(Enumerable.Repeat("Long-Name-", 8))}模型-{number}";

    public static T Create<T>() where T : IMessage, new()
    {
        var message = new T();
        Fill(message);
        return message;
    }

    private static void Fill(IMessage message)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            // In a progress stream, only the result event is printed.
            var isOther = field.RealContainingOneof is not null && field.Name != "result";
            if (isOther || field.IsMap || field.FieldType is FieldType.Enum or FieldType.Bytes) continue;
            if (field.Accessor.GetValue(message) is not IList list)
                field.Accessor.SetValue(message, CreateValue(field, 0));
            else for (var i = 1; i <= 3; i++) list.Add(CreateValue(field, i));
        }
    }

    private static object CreateValue(FieldDescriptor field, int number)
    {
        if (field.FieldType == FieldType.Message)
        {
            var message = field.MessageType.Parser.ParseFrom(ByteString.Empty);
            Fill(message);
            return message;
        }
        var isTime = field.Name.EndsWith("_ms", StringComparison.Ordinal);
        var isSize = field.Name.EndsWith("bytes", StringComparison.Ordinal);
        return field.FieldType switch
        {
            FieldType.String => CreateName(number),
            FieldType.Bool => true,
            FieldType.Double => 0.5,
            FieldType.Float => 0.5f,
            FieldType.UInt32 => 12u,
            FieldType.Int32 or FieldType.SInt32 => 12,
            FieldType.Int64 or FieldType.SInt64 => isTime ? 90_000L : 12L,
            _ => isTime ? Samples.SomeTimeMs : isSize ? 123_400_000_000UL : 12UL,
        };
    }
}
