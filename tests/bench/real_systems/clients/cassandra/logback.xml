<configuration>
  <!-- The server logs to its output, with times that the benchmark can read. -->
  <appender name="output" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%date{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} [%thread] %level %logger{0} - %message%n</pattern>
    </encoder>
  </appender>
  <root level="INFO">
    <appender-ref ref="output"/>
  </root>
</configuration>
