namespace Predastore.Actors.Sites;

/// <summary>A site operation was refused. The message tells the administrator why.</summary>
public sealed class SiteException(string message) : Exception(message);
