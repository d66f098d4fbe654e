using Akka.Configuration;

namespace Predastore.Actors.Hosting;

/// <summary>Reads sizes from HOCON.</summary>
internal static class ConfigSizes
{
    /// <summary>The bytes that a key names.</summary>
    /// <exception cref="ConfigurationException">It is missing, negative, or no size.</exception>
    public static long SizeOf(this Config config, string key)
    {
        try
        {
            if (config.GetByteSize(key) is >= 0 and long bytes)
                return bytes;
        }
        catch (Exception error) when (error is FormatException or OverflowException or ArgumentException)
        {
            // The parser's message does not name the key.
        }

        throw new ConfigurationException($"{key} is not a size: specify 0, or a size such as 512m or 32g");
    }
}
