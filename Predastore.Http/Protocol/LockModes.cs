using Predastore.Actors.Metadata;

namespace Predastore.Http.Protocol;

/// <summary>The names of lock modes.</summary>
internal static class LockModes
{
    public static string Name(LockMode mode) => mode == LockMode.LockCompliance ? "COMPLIANCE" : "GOVERNANCE";

    /// <summary>Null for anything else; case matters.</summary>
    public static LockMode? Parse(string? name) => name switch
    {
        "GOVERNANCE" => LockMode.LockGovernance,
        "COMPLIANCE" => LockMode.LockCompliance,
        _ => null,
    };
}
