using Predastore.Testing;

namespace Predastore.Http.Tests.Wire;

/// <summary>Waits for a condition that something else brings about.</summary>
internal static class Waiting
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    public static Task UntilAsync(Func<bool> condition, string what) => Poll.UntilAsync(condition, Limit, what);
}
