namespace Predastore.Actors.Hosting;

/// <summary>Makes a job fail for a cause outside the program, such as a lost server. The log gets no stack trace.</summary>
public sealed class ExpectedFault(string message) : Exception(message);
