using System.Text.RegularExpressions;
using Google.Protobuf;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>Messages as lines of a trace.</summary>
internal static partial class Brief
{
    public static string Of(IMessage? message) => Noise().Replace($"{message}", "");

    // Long bodies, quotes and spaces.
    [GeneratedRegex("""[\w+/=]{60,}|[" ]""")]
    private static partial Regex Noise();
}
