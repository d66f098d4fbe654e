using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Predastore.Http.Admin;

/// <summary>The request of an action that takes nothing.</summary>
public sealed record NoArguments
{
    /// <summary>Its JSON form.</summary>
    public static JsonTypeInfo<NoArguments> Form => NoArgumentsJson.Default.NoArguments;
}

[JsonSerializable(typeof(NoArguments))]
internal sealed partial class NoArgumentsJson : JsonSerializerContext;
