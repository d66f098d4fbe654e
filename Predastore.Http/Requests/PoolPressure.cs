namespace Predastore.Http.Requests;

/// <summary>Tells clients such as Viperblock that space is running out, so that they can slow down before writes fail.</summary>
internal static class PoolPressure
{
    /// <summary>Call after a successful write. A long copy has sent its headers by then, and goes without.</summary>
    public static void Write(S3Request request)
    {
        if (!request.Response.HasStarted && request.Gate.IsNearlyFull())
            request.Response.Headers["X-Predastore-Pool-Pressure"] = "nearfull";
    }
}
